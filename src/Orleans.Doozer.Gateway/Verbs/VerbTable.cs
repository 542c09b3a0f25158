using System.Collections.Frozen;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>All protocol verbs.</summary>
/// <remarks>
/// To add a verb:
/// <list type="number">
/// <item>Give it a number in <see cref="DoozerVerb"/> above <see cref="DoozerVerb.Status"/>. Lower numbers are treated as verbs
/// of the original protocol, whose errors differ.</item>
/// <item>Define its messages in <c>Protocol/calls.proto</c>, and add its handler and a row here.</item>
/// <item>Call it from <c>Client/Transport/Tcp/TcpChannel.cs</c> or the CLI. Older nodes respond with UNKNOWN_VERB.</item>
/// <item>If it takes a path, add a request to <c>VerbDenialTests</c>.</item>
/// <item>Document it in <c>docs/reference/tcp-protocol.md</c>.</item>
/// </list>
/// </remarks>
internal static class VerbTable
{
    private static readonly FrozenDictionary<int, Verb> Verbs = new Dictionary<int, Verb>
    {
        [DoozerVerb.Revision] = new(VerbAccess.Anonymous, NodeVerbs.RevAsync),
        [DoozerVerb.Self] = new(VerbAccess.Anonymous, NodeVerbs.SelfAsync) { IsLocal = Always, PreventsStoreSwitch = false },
        [DoozerVerb.Access] = new(VerbAccess.Anonymous, NodeVerbs.AccessAsync) { PreventsStoreSwitch = false },
        [DoozerVerb.Route] = new(VerbAccess.Read, NodeVerbs.RouteAsync) { IsLocal = Always, PreventsStoreSwitch = false },
        [DoozerVerb.Status] = new(VerbAccess.Read, NodeVerbs.StatusAsync) { IsLocal = Always },
        [DoozerVerb.Usage] = new(VerbAccess.Read, NodeVerbs.UsageAsync),
        [DoozerVerb.Get] = new(VerbAccess.Read, ReadVerbs.GetAsync) { IsLocal = HasRevision },
        [DoozerVerb.Stat] = new(VerbAccess.Read, ReadVerbs.StatAsync) { IsLocal = HasRevision },
        [DoozerVerb.GetDirectory] = new(VerbAccess.Read, ReadVerbs.GetDirAsync) { IsLocal = HasRevision },
        [DoozerVerb.Walk] = new(VerbAccess.Read, ReadVerbs.WalkAsync) { IsLocal = HasRevision },
        [DoozerVerb.Snapshot] = new(VerbAccess.Read, ReadVerbs.SnapshotAsync) { IsLocal = HasRevision },
        [DoozerVerb.History] = new(VerbAccess.Read, HistoryVerb.RunAsync) { IsLocal = HasRevision },
        [DoozerVerb.Space] = new(VerbAccess.Read, SpaceVerb.RunAsync) { IsLocal = HasRevision },
        [DoozerVerb.Read] = new(VerbAccess.Read, PageVerbs.ReadAsync) { IsLocal = PageVerbs.IsLocal },
        [DoozerVerb.Wait] = new(VerbAccess.Read, WaitVerb.WaitAsync) { IsLocal = Always },
        [DoozerVerb.Watch] = new(VerbAccess.Read, WatchStreamVerbs.WatchAsync) { IsLocal = Always },
        [DoozerVerb.Follow] = new(VerbAccess.Read, WatchStreamVerbs.FollowAsync) { IsLocal = Always },
        [DoozerVerb.Lease] = new(VerbAccess.Read, TransactionVerbs.LeaseAsync),
        [DoozerVerb.Set] = new(VerbAccess.Write, WriteVerbs.SetAsync),
        [DoozerVerb.Delete] = new(VerbAccess.Write, WriteVerbs.DeleteAsync),
        [DoozerVerb.Nop] = new(VerbAccess.Write, WriteVerbs.NopAsync),
        [DoozerVerb.Transaction] = new(VerbAccess.Write, TransactionVerbs.CommitAsync),
    }.ToFrozenDictionary();

    private enum VerbAccess
    {
        /// <summary>Needs no permission.</summary>
        Anonymous,

        /// <summary>Needs permission to read something. The handler authorizes each path with <see cref="Authorizer"/>.</summary>
        Read,

        /// <summary>Changes the store. The handler calls <see cref="WriteVerbs.SubmitAsync"/>, which authorizes.</summary>
        Write,
    }

    /// <summary>Gets the numbers of all verbs.</summary>
    public static IEnumerable<int> Numbers => Verbs.Keys;

    /// <summary>Returns whether a verb changes the store.</summary>
    public static bool IsWrite(int verb) => Verbs.GetValueOrDefault(verb)?.Access == VerbAccess.Write;

    /// <summary>Returns whether a request may run again, after its <see cref="ClientRequest.Undo"/>.</summary>
    public static bool IsRepeatable(int verb) => !IsWrite(verb) && verb != DoozerVerb.Watch;

    /// <summary>Returns whether the node answers a request from its own copy of the store, without a quorum.</summary>
    public static bool IsLocal(ClientRequest request) =>
        Verbs.GetValueOrDefault(request.Message.Verb)?.IsLocal?.Invoke(request) == true;

    /// <summary>Runs a request. An absent verb reads as 0, which is unknown.</summary>
    public static Task<Response> RunAsync(ClientRequest request)
    {
        var verb = Verbs.GetValueOrDefault(request.Message.Verb);
        request.Session.IsStorePinned |= verb is not { PreventsStoreSwitch: false };
        if (verb is null)
        {
            return Task.FromResult(ErrorResponses.Of(DoozerErrorCode.UnknownVerb));
        }

        return verb.Access == VerbAccess.Read && request.Session.Principal.AuthorizeAnyRead(request.Path) is { } denial
            ? Task.FromResult(denial.ToResponse())
            : verb.RunAsync(request);
    }

    private static bool Always(ClientRequest request) => true;

    private static bool HasRevision(ClientRequest request) => request.Message.HasRev;

    private sealed record Verb(VerbAccess Access, Func<ClientRequest, Task<Response>> RunAsync)
    {
        /// <summary>Gets the test for requests that need no quorum. Null means that every request needs one.</summary>
        public Func<ClientRequest, bool>? IsLocal { get; init; }

        /// <summary>Gets whether this verb uses the store, after which the connection cannot select another one.</summary>
        public bool PreventsStoreSwitch { get; init; } = true;
    }
}
