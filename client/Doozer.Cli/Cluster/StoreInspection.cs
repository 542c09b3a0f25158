using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Reads one store's streams, jobs and access tokens for its <see cref="StoreWarnings"/>.</summary>
internal sealed class StoreInspection(string store, DateTimeOffset now)
{
    private readonly List<string> expectedGaps = [];

    internal StoreWarnings Warnings { get; } = new(store, now);

    /// <summary>Gets the stream providers, or null if they could not be read.</summary>
    internal List<StreamBacklog>? Providers { get; private set; }

    /// <summary>Gets the failures that leave warnings unknown.</summary>
    internal IEnumerable<string> Failures => Warnings.Unexamined.Select(InStore);

    /// <summary>Gets a clause that counts the jobs whose warnings are not listed, or null.</summary>
    internal string? Omission =>
        Warnings.OmittedJobs > 0 ? $"further jobs that need attention: {Warnings.OmittedJobs}; 'doozer jobs' lists them" : null;

    /// <summary>Gets every reason why the listed warnings may be incomplete.</summary>
    internal IEnumerable<string> Gaps =>
        Warnings.Unexamined.Concat(expectedGaps).Append(Omission).OfType<string>().Select(InStore);

    /// <summary>Records a gap that is no failure, or that the nodes' state already explains.</summary>
    internal void Skip(string reason) => expectedGaps.Add(reason);

    /// <summary>Reads each part from a node that has just responded. A part that fails does not affect the others.</summary>
    internal async Task ReadAsync(NodeProbe node, bool hasQuorum, CancellationToken cancellationToken)
    {
        long revision = node.Report!.Revision;
        DoozerRead read = Session.At(revision);
        await TryAsync("streams", async () =>
        {
            Providers = await StreamBacklog.ReadAsync(node.Client, store, revision, now, cancellationToken);
            Providers.ForEach(provider => provider.AddTo(Warnings));
        });
        if (!hasQuorum)
        {
            // The request for the usage would wait until its timeout, and in an old state healthy jobs seem late.
            Skip("without a quorum, the streams may be outdated, and the jobs and access tokens were not examined");
            return;
        }

        await TryAsync(
            "jobs", () => Warnings.AddJobsAsync(node.Client.WalkAsync(StoreWarnings.JobGlob, read, cancellationToken)));
        await TryAsync("access tokens", () => ReadTokensAsync(node, read, cancellationToken));
    }

    private string InStore(string clause) => $"store {store}: {clause}";

    private async Task ReadTokensAsync(NodeProbe node, DoozerRead read, CancellationToken cancellationToken)
    {
        // The usage takes a linearizable read, for which a store without limits need not wait.
        if (!await node.Client.WalkAsync(TokenLimits.PathOf("*"), read, cancellationToken).AnyAsync(cancellationToken))
        {
            return;
        }

        var request = new Request { Verb = DoozerVerb.Usage };
        Response response = await node.SendAsync(request, cancellationToken);
        if (response.HasErrCode)
        {
            throw ServerError.From(request, response);
        }

        foreach (TokenState token in UsageAnswer.Parser.ParseFrom(response.Value).Tokens)
        {
            Warnings.AddToken(token.Name, new(token.Bytes, token.ProjectedBytes, token.HasQuota ? token.Quota : null));
        }
    }

    private async Task TryAsync(string part, Func<Task> readAsync)
    {
        try
        {
            await readAsync();
        }
        catch (ServerErrorException denial) when (denial.IsFinal)
        {
            Skip($"cannot check the {part}: {denial.Message}");
        }
        catch (Exception exception) when (exception is CommandException or InvalidProtocolBufferException)
        {
            Warnings.Unexamined.Add($"cannot check the {part}: {exception.Message}");
        }
    }
}
