using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Tests the page's non-rendering modules in a real browser.</summary>
[Collection(OneBrowser.Name)]
public sealed class ModuleTests(ModulePage shared) : IClassFixture<ModulePage>
{
    /// <summary>A seeded random number generator.</summary>
    private const string Random =
        """
        const generator = seed => limit => { seed = (seed * 1103515245 + 12345) % 2147483648; return Math.floor(seed / 2147483648 * limit); };
        """;

    [SkippableFact]
    public Task Ranges_RandomChangesOfAPartlyKnownDirectory_NeverShowAWrongRow() => RunAsync(
        Random +
        """
        const { Ranges } = await import('/js/model/ranges.js');
        let exact = 0;
        for (let seed = 1; seed <= 1500; seed++) {
            const below = generator(seed);
            let names = [...new Set(Array.from({ length: below(60) }, () => 'n' + below(200)))].sort();
            const ranges = new Ranges(names.length);
            for (let step = 0; step < 30; step++) {
                if (below(3) === 0) {
                    const start = below(names.length);
                    ranges.put(start, names.slice(start, start + below(10)).map(name => ({ name, kind: 'file' })));
                } else {
                    const changes = new Map();
                    for (let k = below(4); k >= 0; k--) {
                        const name = 'n' + below(200);
                        const stays = below(2) === 0;
                        names = names.filter(other => other !== name).concat(stays ? [name] : []);
                        changes.set(name, stays ? 'file' : 'missing');
                    }
                    names.sort();
                    if (!ranges.apply([...changes].map(([name, kind]) => ({ name, kind })), names.length)) { break; }
                    exact++;
                }
                for (let i = 0; i <= names.length; i++) {
                    const entry = ranges.get(i);
                    if (entry && entry.name !== names[i]) { return `seed ${seed}, step ${step}: row ${i} shows ${entry.name} and not ${names[i]}`; }
                    if (entry && ranges.indexOf(entry.name) !== i) { return `seed ${seed}: ${entry.name} is not found where it is`; }
                }
                if (ranges.count !== names.length) { return `seed ${seed}: counts ${ranges.count} of ${names.length}`; }
            }
        }
        return exact > 5000 ? '' : `only ${exact} changes were followed`;
        """);

    [SkippableFact]
    public Task Diff_RandomTexts_ReproducesBothTexts() => RunAsync(
        Random +
        """
        const { diffLines } = await import('/js/lib/diff.js');
        for (let seed = 1; seed <= 5000; seed++) {
            const below = generator(seed);
            const text = () => Array.from({ length: below(12) }, () => 'abcd'[below(4)]).join('\n') + (below(2) ? '\n' : '');
            const [before, after] = [text(), text()];
            const side = kind => diffLines(before, after).filter(line => line.kind !== kind).map(line => line.text).join('\n');
            const end = before.endsWith('\n') && after.endsWith('\n') ? '\n' : '';
            if (side('added') + end !== before || side('removed') + end !== after) { return `seed ${seed}: ${JSON.stringify([before, after])}`; }
        }
        const numbers = Array.from({ length: 300 }, (_, i) => `line ${i}`);
        const changed = numbers.with(150, 'changed');
        const kinds = diffLines(numbers.join('\n'), changed.join('\n')).map(line => line.kind);
        return kinds.filter(kind => kind !== 'same').join() === 'removed,added' ? '' : 'one changed line is more than one removed and one added';
        """);

    [SkippableFact]
    public Task Json_RandomValues_AreIndentedAsTheBrowserWould() => RunAsync(
        Random +
        """
        const { prettyJson, jsonParts } = await import('/js/lib/json.js');
        for (let seed = 1; seed <= 3000; seed++) {
            const below = generator(seed);
            const make = depth => depth > 3 ? below(100) : [() => below(10), () => Array.from({ length: below(4) }, () => make(depth + 1)),
                () => Object.fromEntries(Array.from({ length: below(4) }, (_, i) => [`k"\\${i}`, make(depth + 1)])), () => '{"[,:\n ]}\u2028'][below(4)]();
            const value = { x: make(0) };
            const pretty = prettyJson(JSON.stringify(value));
            if (pretty !== JSON.stringify(value, null, 2)) { return `seed ${seed}: ${pretty}`; }
            if (pretty.split('\n').some(line => jsonParts(line).map(part => part.text).join('') !== line)) { return `seed ${seed}: a part is lost`; }
        }
        return prettyJson('{"a":') === null && prettyJson('7') === null ? '' : 'what is no JSON object is called one';
        """);

    [SkippableFact]
    public Task Merge_ClocksThatDisagree_NothingArrivesBeforeItWasSent() => RunAsync(
        """
        const { Merge } = await import('/js/model/paxos/merge.js');
        const merge = new Merge();
        const ballot = '1.A';
        const frame = (a, b) => ({ at: 0, nodes: [{ node: 'A', reachable: true, events: a }, { node: 'B', reachable: true, events: b }] });
        // The clock of B is ten seconds behind.
        const story = merge.take(frame(
            [{ n: 1, at: 10000, kind: 'accept', way: 'out', peer: 'B', ballot, slot: 1 }, { n: 2, at: 10004, kind: 'accepted', way: 'in', peer: 'B', ballot, slot: 1 }],
            [{ n: 1, at: 2, kind: 'accept', way: 'in', peer: 'A', ballot, slot: 1 }, { n: 2, at: 3, kind: 'accepted', way: 'out', peer: 'A', ballot, slot: 1 }]));
        const order = story.map(({ node, kind, way }) => `${node} ${kind} ${way}`).join();
        if (order !== 'A accept out,B accept in,B accepted out,A accepted in') { return order; }
        // The sending is told a frame later than the arrival: the story waits for it, but not for ever.
        const early = merge.take(frame([], [{ n: 3, at: 5, kind: 'accept', way: 'in', peer: 'A', ballot, slot: 2 }]));
        const late = merge.take(frame([{ n: 3, at: 10005, kind: 'accept', way: 'out', peer: 'B', ballot, slot: 2 }], []));
        if (early.length !== 0 || late.map(({ way }) => way).join() !== 'out,in') { return 'the story did not wait'; }
        const lost = [merge.take(frame([], [{ n: 4, at: 6, kind: 'accept', way: 'in', peer: 'A', ballot, slot: 3 }])), merge.take(frame([], [])), merge.take(frame([], []))];
        return lost.map(part => part.length).join() === '0,0,1' ? '' : `a sending that nobody tells holds the story: ${lost.map(part => part.length)}`;
        """);

    [SkippableFact]
    public Task Merge_TwoMessagesSentTwice_DoNotDeadlock() => RunAsync(
        """
        const { Merge } = await import('/js/model/paxos/merge.js');
        const merge = new Merge();
        const event = (n, way, peer, slot) => ({ n, at: n, kind: 'accept', way, peer, ballot: '1.A', slot });
        const frame = (a, b) => ({ at: 0, nodes: [{ node: 'A', reachable: true, events: a }, { node: 'B', reachable: true, events: b }] });
        // Of each message the first sending is not told; its arrival is, and then that it was sent again.
        let story = merge.take(frame([event(1, 'in', 'B', 1), event(2, 'out', 'B', 2)], [event(1, 'in', 'A', 2), event(2, 'out', 'A', 1)]));
        for (let i = 0; i < 10; i++) { story = story.concat(merge.take(frame([], []))); }
        return story.length === 4 ? '' : `${story.length} of 4 are told`;
        """);

    [SkippableFact]
    public Task Links_AnyPath_IsFoundAgain() => RunAsync(
        """
        const { link, parseLink, compareWalk } = await import('/js/lib/paths.js');
        for (const path of ['/', '/a/b', '/a/../b', '/.', '/%2e/%', '/a+b=c,d~e@f:g_h-i', '/__proto__/constructor', '/%2e%2e/%41']) {
            const found = parseLink(new URL(link('tree', path, { revision: 7 }), location.href)).path;
            if (found !== path) { return `${path} comes back as ${found}`; }
        }
        return ['/a-b', '/a/c', '/a'].sort(compareWalk).join() === '/a,/a/c,/a-b' ? '' : 'files are not in walking order';
        """);

    [SkippableFact]
    public Task Preview_MetadataOrEncryptedValueCutAnywhere_ShowsOnlyDataOrTheKeyId() => RunAsync(
        """
        const { previewText } = await import('/js/lib/preview.js');
        const preview = value => previewText('/a', { encoding: 'text', value }, false);
        const state = JSON.stringify({ $id: '1', $type: 'Cart', $ref: null, a: { b: '{"$id":"2"}', $type: 'Cart' }, c: [1, '$id'] });
        const data = JSON.stringify({ a: { b: '{"$id":"2"}' }, c: [1, '$id'] });
        if (preview(state) !== data) { return `the preview is ${preview(state)}`; }
        for (let end = 0; end < state.length; end++) {
            if (preview(state.slice(0, end)).includes('C')) { return `the first ${end} characters show the type`; }
        }
        for (const kid of ['k'.repeat(43), '<img src=x>', 7, null]) {
            const header = btoa(JSON.stringify({ alg: 'dir', kid }));
            for (let end = 0; end <= header.length; end++) {
                const label = preview(`doozer:jwe:${header.slice(0, end)}`);
                if (!/^Encrypted, key ID (unknown|k+…|k{43})$/.test(label)) { return `the label is ${label}`; }
            }
        }
        return '';
        """);

    [SkippableFact]
    public Task Compression_AtAndAboveTheDecodedLimit_AcceptsOnlyTheLimit() => RunAsync(
        """
        const { compress, decompress, MAX_DECODED_BYTES } = await import('/js/lib/compression.js');
        const { CompressingWriter } = await import('/js/model/compressing-writer.js');
        const stored = await compress(new Uint8Array(5000));
        const tooLarge = { encoding: 'text', value: 'é'.repeat(MAX_DECODED_BYTES / 2 + 1) };
        const results = [
            (await decompress(stored, 5000)).status,
            (await decompress(stored, 4999)).status,
            (await new CompressingWriter(null).set('/a', 1, tooLarge)).kind,
        ].join();
        return results === 'complete,tooLarge,refused' ? '' : results;
        """);

    [SkippableFact]
    public Task Readable_DifferentNames_LookDifferent() => RunAsync(
        """
        const { readable } = await import('/js/lib/readable.js');
        const parts = ['', 'a', '%61', '%20', '%C2%A0', '%09', '%0A', '%250A', '%2F', '%2f', '%FF', '%FE', '%E2%80%8B'];
        const names = new Set(parts.flatMap(a => parts.flatMap(b => parts.map(c => a + b + c))));
        const seen = new Map();
        for (const name of names) {
            const shown = document.createElement('p');
            shown.append(readable(name));
            shown.querySelectorAll('.marked-space').forEach(space => space.replaceWith('_'));
            const look = `${shown.querySelector('.unescaped') !== null} ${shown.textContent.replace(/\s+/g, ' ').trim()}`;
            if (seen.has(look)) { return `${name} looks like ${seen.get(look)}`; }
            seen.set(look, name);
        }
        return '';
        """);

    [SkippableFact]
    public Task Socket_NodeStaysUnready_KeepsItsPhaseBetweenQuestions() => RunAsync(
        """
        const { Socket } = await import('/js/api/socket.js');
        const phases = [];
        let questions = 0;
        const asked = Promise.withResolvers();
        const ask = async () => {
            if (++questions === 2) { asked.resolve(); }
            return 'waiting';
        };
        const socket = new Socket({ received() {}, ask });
        socket.phase.follow(phase => phases.push(phase));
        const real = WebSocket;
        globalThis.WebSocket = class { constructor() { queueMicrotask(() => this.onclose({ code: 1006 })); } };
        socket.start();
        globalThis.WebSocket = real;
        await asked.promise;
        const seen = phases.join();
        socket.stop();
        return seen === 'stopped,connecting,reconnecting,waiting' ? '' : seen;
        """);

    [SkippableFact]
    public Task Command_FailsAfterItsDialogWasClosed_ShowsTheDialogAgain() => RunAsync(
        """
        const { Command } = await import('/js/lib/command.js');
        const { openDialog } = await import('/js/lib/dialog.js');
        const command = new Command();
        const dialog = openDialog('Release?', command.element);
        const send = async () => {
            dialog.close();
            throw new Error('no quorum');
        };
        await command.run(document.createElement('button'), { progress: 'Releasing', failure: 'Not released' }, send);
        const isShown = dialog.open;
        dialog.close();
        return isShown ? '' : 'the failure is not shown';
        """);

    [SkippableFact]
    public Task Values_EmptyOrWithCrlfOrOfSimilarSize_AreDescribedExactly() => RunAsync(
        """
        const { bytes } = await import('/js/lib/format.js');
        const { ABSENT } = await import('/js/model/decoded-value.js');
        const { createComparisonNotice } = await import('/js/views/file/comparison-notice.js');
        const { ValueView } = await import('/js/views/file/value-view.js');
        const warns = value => {
            const view = new ValueView(null);
            view.show({ encoding: 'text', value, length: value.length, truncated: false });
            return view.notes.querySelector('.warning') !== null;
        };
        const failures = [
            bytes(10.1 * 2 ** 20) === bytes(10.2 * 2 ** 20) && 'two sizes look the same',
            createComparisonNotice({ text: '' }, ABSENT) === null && 'the deletion of an empty file is no change',
            createComparisonNotice({ text: '' }, { text: '' }) !== null && 'two empty files differ',
            warns('a\r\nb\r\n') && 'CRLF has a warning',
            !(warns('a\r\nb\n') && warns('a\rb\r\n')) && 'a stray carriage return has no warning',
        ];
        return failures.filter(Boolean).join();
        """);

    /// <summary>Runs a function body in the page. The function returns a description of any failure.</summary>
    private async Task RunAsync(string body)
    {
        var (site, page) = await shared.OpenAsync();
        Assert.Equal("", await page.EvaluateAsync<string>($"async () => {{ {body} }}"));
        Assert.Empty(site.Faults);
    }
}

/// <summary>One page shared by all module tests, which keep no state in it.</summary>
public sealed class ModulePage(Browser browser, SharedNode node) : IAsyncLifetime
{
    private Site? _site;
    private IPage? _page;

    public Task InitializeAsync() => Task.CompletedTask;

    internal async Task<(Site Site, IPage Page)> OpenAsync()
    {
        _site ??= await node.VisitAsync(browser);
        return (_site, _page ??= await _site.OpenLiveAsync("/cluster"));
    }

    public async Task DisposeAsync()
    {
        if (_site is not null)
        {
            await _site.DisposeAsync();
        }
    }
}
