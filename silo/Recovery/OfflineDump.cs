using Orleans.Doozer;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Operations.Search;

namespace Doozer.Silo;

/// <summary>Prints files in the format that 'doozer load' reads, without a cluster.</summary>
internal static class OfflineDump
{
    /// <summary>Runs <c>doozerd dump</c>.</summary>
    /// <param name="selection">A glob or a grain's ID, or null for all files.</param>
    /// <exception cref="SettingsException">The backup is incomplete, or lacks the store or the selected files.</exception>
    public static async Task PrintBackupAsync(
        string file, string? selection, string? store, Stream output, Action<string> report, CancellationToken cancellationToken)
    {
        var globs = ParseSelection(selection ?? Glob.Everything.Pattern);
        StoreView? view = null;
        var stores = BackupReader.Scan(file, (found, content) =>
        {
            // Without --store, the first store is kept until the default one follows, because it may be the only one.
            if (found == (store ?? DoozerOptions.DefaultStore) || (store is null && view is null))
            {
                view = content;
            }

            return HasFiles(content, globs);
        });
        var name = store ?? (stores.Count == 1 ? stores.Keys.Single() : DoozerOptions.DefaultStore);
        if (view is null || !stores.ContainsKey(name))
        {
            throw new SettingsException(
                $"there is no store '{name}': the backup has the stores {string.Join(", ", stores.Keys)}; use --store");
        }

        var others = stores.Keys.Where(other => other != name && stores[other]).ToList();
        if (store is null && others.Count > 0)
        {
            report($"warning: printing only the store '{name}'; files also match in {string.Join(", ", others)}; use --store");
        }

        if (GrainQuery.Parse(selection ?? "") is { AsInteger: { } meant } grain && HasFiles(view, meant.Globs.Select(Glob.Parse)))
        {
            report($"warning: {grain.IntegerWarning}");
        }

        if (await PrintAsync(view, globs, output, report, cancellationToken) == 0 && selection is not null)
        {
            throw new SettingsException($"no file of the store '{name}' matches {selection}; if it had been cleared or deleted, "
                + "use an older backup; for the files below a directory, write DIRECTORY/**");
        }
    }

    /// <summary>Prints the matching persistent files outside <c>/ctl</c>, and returns their number.</summary>
    public static async Task<int> PrintAsync(
        StoreView view, Glob[] globs, Stream output, Action<string> report, CancellationToken cancellationToken)
    {
        var text = new OutputWriter(output);
        var omitted = new OmittedFiles();
        var count = 0;
        foreach (var file in FilesOf(view, globs))
        {
            if (file.Lease != 0)
            {
                omitted.Add(file.Path, file.Value.Span, file.Lease);
                continue;
            }

            DumpedState.Write(text, file.Path, file.Value.Span);
            count++;
            await text.FlushIfLargeAsync(cancellationToken);
        }

        await text.FlushAsync(cancellationToken);
        if (omitted.Notice is { } notice)
        {
            report(notice);
        }

        return count;
    }

    private static IEnumerable<DoozerEntry> FilesOf(StoreView view, IEnumerable<Glob> globs) =>
        globs.SelectMany(glob => view.Walk(glob)).Where(file => !ControlFiles.Contains(file.Path));

    private static bool HasFiles(StoreView view, IEnumerable<Glob> globs) => FilesOf(view, globs).Any(file => file.Lease == 0);

    private static Glob[] ParseSelection(string text)
    {
        if (Glob.TryParse(text, out var glob))
        {
            return [glob];
        }

        var cause = Glob.DescribeNames(text) is { } problem ? $"; {problem}" : "";
        var grain = GrainQuery.Parse(text) ?? throw new SettingsException(
            $"'{text}' is neither a glob, such as '/config/**', nor a grain ID, such as cart/k7{cause}");
        return [.. grain.Globs.Select(Glob.Parse)];
    }
}
