using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Locks;
using Doozer.Cli.Streams;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Streams;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer streams</c></summary>
internal sealed class StreamsCommand : Verb
{
    private const int DefaultRows = 100;

    private static readonly VerbOption<bool> Json = VerbOption.Flag("--json");
    private static readonly VerbOption<bool> All = VerbOption.Flag("--all");
    private static readonly VerbOption<bool> Queued = VerbOption.Flag("--queued");
    private static readonly VerbOption<bool> DryRun = VerbOption.Flag("--dry-run");
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");
    private static readonly VerbOption<string?> Service = VerbOption.Text("--service");
    private static readonly VerbOption<string?> Provider = VerbOption.Text("--provider");
    private static readonly VerbOption<long?> Limit = VerbOption.Integer("--limit", 1);

    internal override string Name => "streams";

    internal override string Arguments => "[show|retry|discard <batch|stream>]";

    internal override string Summary => "list delayed and failed stream events, or repair them";

    internal override IEnumerable<string> Synonyms => ["queues", "dlq", "lag"];

    internal override string Details => """
        Lists the Orleans streams that have queued, failed or scheduled batches, with the age
        of the backlog, the subscriber and the last error. A batch is the events of one
        publication. Name a batch by its ID or its path, and a stream as NAMESPACE/KEY:

          doozer streams show orders/17
          doozer streams show 4711
          doozer streams retry 4711

          show     prints a stream's batches, or a batch with its failures and its events;
                   a named timeout also has its name and its grain
          retry    delivers failed batches to the subscribers that have not handled them,
                   after the newer events that those have received meanwhile
          discard  deletes a batch, or a stream's failed batches and those that block it,
                   but not one that only waits for a subscriber or for room. It asks
                   first, unless you name a failed or blocking batch with one event

          --all            with 'retry' or 'discard': take the failed batches of all streams
          --queued         with 'discard': delete the whole backlog too, but no scheduled batch
          --dry-run        list the batches that would be taken, and change nothing
          --force          discard without asking, as a script must
          --service ID     search only the providers of this ServiceId
          --provider NAME  search only the providers of this name
          --limit N        list at most N streams or batches (default 100; all with --json)
          --json           print JSON

        Status: blocked    a subscriber fails, does not answer or lacks room; later events wait
                failed     batches have used up their attempts; later events continue
                overdue    a scheduled batch has been due for more than a minute
                delayed    the first queued batch is older than a minute
                queued     events are waiting for their delivery
                scheduled  events are scheduled for later, and enter the queue when due

        Without their key in DOOZER_ENCRYPTION_KEY_FILE, encrypted batches are listed as the
        stream '(encrypted)', and can still be retried and discarded.

        Exit codes: 1 the batch or stream has nothing to retry or discard; 3 there is no such
        batch, or the stream has none.

        """;

    internal override int ArgumentsMin => 0;

    internal override int ArgumentsMax => 2;

    internal override IEnumerable<VerbOption> OwnOptions => [Json, All, Queued, DryRun, Force, Service, Provider, Limit];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string action = ParseAction(context);
        StreamSelector selector = ParseSelector(context);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        await using LockClient store = await LockClient.OpenAsync(
            session, context.Console, new() { RequestTimeout = session.OutageTimeout }, "streams", cancellationToken);
        var scanner = new StreamScanner(store.Client, context);
        List<StreamReport> scanned = await scanner.ScanAsync(selector, cancellationToken);
        List<StreamReport> streams = selector.Find(scanned);
        WarnOfGaps(context, scanner, scanned);
        new CurrentToken(session, context.Console).QualifyEmptyList(streams.Count, "streams");
        if (context.Arguments is [_, var target])
        {
            RequireOne(target, selector, streams);
        }

        int limit = (int)(context.Get(Limit) ?? (context.Get(Json) ? int.MaxValue : DefaultRows));
        var query = new StreamQuery(context, context.Get(Json), limit);
        var change = new StreamAction(context, store.Client, scanner, selector)
        {
            IsJson = context.Get(Json),
            IsDryRun = context.Get(DryRun),
            IsForced = context.Get(Force),
        };
        await (action switch
        {
            "list" => query.ListAsync(streams, cancellationToken),
            "retry" => change.RetryAsync(streams, cancellationToken),
            "discard" => change.DiscardAsync(streams, context.Get(Queued), cancellationToken),
            _ when selector.Batch is null => query.ShowAsync(streams[0], cancellationToken),
            _ => ShowAsync(query, scanner, selector.FindBatches(streams)[0], cancellationToken),
        });
        return ExitCode.Success;
    }

    private static async Task ShowAsync(
        StreamQuery query, StreamScanner scanner, SelectedBatch selected, CancellationToken cancellationToken)
    {
        BatchDetails details = await scanner.ReadAsync(selected, cancellationToken) ?? throw new ExitException(
            $"batch {selected.Batch.Id} has just failed or been removed; run the command again", ExitCode.NoFile);
        await query.ShowAsync(selected, details, cancellationToken);
    }

    private static void WarnOfGaps(VerbContext context, StreamScanner scanner, List<StreamReport> scanned)
    {
        int hidden = scanned.Where(stream => stream.Stream == StreamName.Encrypted).Sum(stream => stream.Batches.Count);
        if (hidden > 0)
        {
            context.Console.WriteWarning(
                $"{StreamName.Encrypted} stands for the streams of {StreamText.Count(hidden)}: {scanner.DecodingProblem}");
        }

        if (scanner.Providers == 0)
        {
            context.Console.WriteError(
                "doozer: no stream provider that matches has files in this store; 'doozer status' checks all stores");
        }
    }

    private void RequireOne(string target, StreamSelector selector, List<StreamReport> streams)
    {
        if (streams.Count == 0)
        {
            string problem = selector.Batch is null
                ? $"the stream {selector.Stream} has no queued or failed batch; the store cannot tell an idle stream from a "
                    + "mistyped name"
                : $"{FailureHints.DescribeMissing(target)}; a stream is written as NAMESPACE/KEY";
            throw new ExitException($"{problem}; 'doozer streams' lists the streams", ExitCode.NoFile);
        }

        if (selector.Batch is not null && selector.FindBatches(streams) is { Count: > 1 } batches)
        {
            string paths = string.Join(", ", batches.Take(5).Select(each => each.Batch.Path));
            throw new UsageException($"{Name}: several batches have the ID {target}; name one by its path: {paths}", Name);
        }

        if (streams.Count > 1)
        {
            string providers = string.Join(", ", streams.Take(5).Select(stream => StreamText.ProviderOf(stream.Files)));
            throw new UsageException(
                $"{Name}: several providers have the stream {selector.Stream} ({providers}); add --service or --provider", Name);
        }
    }

    private string ParseAction(VerbContext context)
    {
        string action = (context.Arguments, context.Get(All)) switch
        {
            ([], false) => "list",
            ([("retry" or "discard") and var word], true) => word,
            ([var word, _], false) when Choices.Contains(word) => word,
            _ => throw new UsageException(
                $"{Name}: wrong arguments, usage: doozer {Usage}, or doozer {Name} retry|discard --all", Name),
        };
        bool isQuery = action is "list" or "show";
        if ((action != "discard" && (context.Get(Queued) || context.Get(Force)))
            || (isQuery ? context.Get(DryRun) : context.Get(Limit) is not null))
        {
            throw new UsageException(
                $"{Name}: --queued and --force apply to 'discard', --dry-run also to 'retry', and --limit to the list and 'show'",
                Name);
        }

        return action;
    }

    private StreamSelector ParseSelector(VerbContext context)
    {
        StreamSelector? selector = context.Arguments is [_, var target] ? StreamSelector.TryParse(target) : StreamSelector.All;
        if (selector is null)
        {
            throw new UsageException($"{Name}: name a batch by its ID or its path, or a stream as NAMESPACE/KEY", Name);
        }

        return selector with
        {
            Service = context.Get(Service) ?? selector.Service,
            Provider = context.Get(Provider) ?? selector.Provider,
        };
    }
}
