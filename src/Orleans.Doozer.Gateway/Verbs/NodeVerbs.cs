using Google.Protobuf;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles REV, SELF and ACCESS, which need no permission, and STATUS, ROUTE and USAGE.</summary>
internal static class NodeVerbs
{
    private const int MembersMax = 64;

    /// <summary>Returns the store's revision. The read is linearizable, because clients read everything else at it.</summary>
    public static async Task<Response> RevAsync(ClientRequest request)
    {
        var view = await request.Session.Node.ReadAsync(DoozerRead.Linearizable, request.Session.Aborted);
        return new() { Rev = view.Revision.Value };
    }

    /// <summary>Returns the node's ID.</summary>
    public static Task<Response> SelfAsync(ClientRequest request) =>
        Task.FromResult(new Response { Value = ByteString.CopyFromUtf8(request.Session.Self.Value) });

    /// <summary>Adds a secret's permissions. They apply to all later requests, even before this one is answered.</summary>
    public static Task<Response> AccessAsync(ClientRequest request) =>
        Task.FromResult(
            request.Session.Credentials.TryAddSecret(request.Message.Value.Span)
                ? new Response()
                : ErrorResponses.AccessDenied());

    /// <summary>Returns this node's own view of its status. It works without a quorum and before the node has joined.</summary>
    public static Task<Response> StatusAsync(ClientRequest request)
    {
        var status = request.Session.Status;
        var report = StatusReports.Of(status);
        report.MaxValueBytes = request.Session.Options.MaxValueBytes;
        report.Register.AddRange(request.Session.Options.MembershipKeepers?.Invoke() ?? []);
        report.Stores.AddRange(request.Session.ServedStores);
        report.Members.AddRange(AddressesOf(request.Session, status.Address));
        if (request.Session.Options.WaitReason?.Invoke() is { } waits)
        {
            report.Waits = waits;
        }

        report.Notice.AddRange(request.Session.Options.Notices?.Invoke() ?? []);
        return Task.FromResult(new Response { Value = report.ToByteString() });
    }

    /// <summary>Returns the store, the cluster's identity, the node addresses and the frame size limit. A client sends this
    /// request first on each connection.</summary>
    public static Task<Response> RouteAsync(ClientRequest request)
    {
        var session = request.Session;
        if (!CallBody.TryRead(request, RouteCall.Parser, out var call, out var refusal))
        {
            return Task.FromResult(refusal);
        }

        if (call.HasStore && call.Store != session.Store && session.SelectStore(call.Store) is { } problem)
        {
            return Task.FromResult(ErrorResponses.Other(problem));
        }

        var (view, status) = (session.Node.Current, session.Status);
        var answer = new RouteAnswer
        {
            Store = session.Store,
            ClusterId = status.ClusterId,
            ClusterName = status.ClusterName,
            Node = session.Self.Value,
            Revision = view.Revision.Value,
            Position = view.Position.Value,
            FrameBytes = session.FrameBytesMax,
            SupportsAdd = true,
            SupportsPurged = true,
            MaxValueBytes = session.Options.MaxValueBytes,
        };
        foreach (var node in NodesOf(session).Take(MembersMax))
        {
            var entry = new NodePlace { Node = node };
            if (ControlFiles.Address(view, NodeId.Parse(node)) is { } address)
            {
                entry.Address = address;
            }

            answer.Nodes.Add(entry);
        }

        return Task.FromResult(new Response { Value = answer.ToByteString() });
    }

    /// <summary>Returns the limits and the usage of the access tokens whose entries the client may read.</summary>
    public static async Task<Response> UsageAsync(ClientRequest request)
    {
        var view = await request.Session.Node.ReadAsync(DoozerRead.Linearizable, request.Session.Aborted);
        var answer = new UsageAnswer { Tokens = { request.Session.Principal.ListTokens(view).Select(ToState) } };
        return new() { Value = answer.ToByteString() };
    }

    private static TokenState ToState(TokenUsage token)
    {
        var state = new TokenState { Name = token.Name, Bytes = token.Bytes, ProjectedBytes = token.ProjectedBytes };
        if (token.Limits.Quota is { } quota)
        {
            state.Quota = quota;
        }

        if (token.Limits.Rate is { } rate)
        {
            state.Rate = rate;
        }

        return state;
    }

    /// <summary>Lists the node addresses, so that one response shows which of a client's addresses may lead elsewhere.</summary>
    private static IEnumerable<string> AddressesOf(Session session, string own) => session.HasJoined
        ? NodesOf(session)
            .Select(node => ControlFiles.Address(session.Node.Current, NodeId.Parse(node)))
            .OfType<string>()
            .Append(own)
            .Distinct()
            .Take(MembersMax)
        : [];

    private static IEnumerable<string> NodesOf(Session session) =>
        session.Options.ReachableNodes?.Invoke() ?? ControlFiles.Nodes(session.Node.Current).Select(static node => node.Value);
}
