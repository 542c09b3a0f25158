using System.Net;
using Microsoft.AspNetCore.Connections;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class ConnectionLimitTests
{
    private readonly ConnectionLimit _limit = new(3);
    private readonly ConnectionLimit _known = new(1001);

    [Fact]
    public void Serve_OverTheLimit_EvictsTheOldestConnectionOfTheLargestGroup()
    {
        var other = Connect("10.0.0.1");
        var many = new[] { Connect("2001:db8::1"), Connect("2001:db8::2") };
        Assert.All(many, connection => Assert.False(connection.IsAborted));

        var newest = Connect("10.0.0.2");
        Assert.True(many[0].IsAborted);
        Assert.All([other, many[1], newest], connection => Assert.False(connection.IsAborted));
    }

    [Fact]
    public void Serve_AfterConnectionsClose_ReusesTheirCapacity()
    {
        var first = Connect("10.0.0.1");
        for (var i = 0; i < 10; i++)
        {
            Connect("10.0.0.1").Done.SetResult();
        }

        Connect("10.0.0.1");
        Connect("10.0.0.1");
        Assert.False(first.IsAborted);
        Connect("10.0.0.1");
        Assert.True(first.IsAborted);
    }

    /// <summary>
    /// Once authenticated, a thousand clients behind one address evict neither each other nor other clients at that address.
    /// </summary>
    [Fact]
    public void Serve_AuthenticatedClients_AreCountedByIdentity()
    {
        var team = Enumerable.Range(0, 1000).Select(_ => Connect("10.0.0.1", "team")).ToList();
        var other = Connect("10.0.0.1", "other");
        var nameless = Enumerable.Range(0, 3).Select(_ => Connect("10.0.0.1")).ToList();
        Assert.All([.. team, other, .. nameless], connection => Assert.False(connection.IsAborted));

        Connect("10.0.0.2", "other");
        Connect("10.0.0.1");
        Assert.True(team[0].IsAborted && nameless[0].IsAborted);
        Assert.All([.. team[1..], other, .. nameless[1..]], connection => Assert.False(connection.IsAborted));
    }

    /// <summary>Otherwise the connections would keep evicting each other and reconnecting.</summary>
    [Fact]
    public void Prove_SameIdentityHoldsAllConnections_IsRejectedWithoutEviction()
    {
        var team = Enumerable.Range(0, 1001).Select(_ => Connect("10.0.0.1", "team")).ToList();
        var late = Connect("10.0.0.1");

        Assert.Contains("limit of 1001 connections", late.Features.Get<ConnectionIdentity>()!.Authenticate("team"), StringComparison.Ordinal);

        Assert.All([.. team, late], connection => Assert.False(connection.IsAborted));
        team[5].Done.SetResult();
        Assert.Null(late.Features.Get<ConnectionIdentity>()!.Authenticate("team"));
    }

    [Fact]
    public void Use_OnAListener_LimitsItsConnections()
    {
        var listener = new ConnectionBuilder(applicationServices: null!);
        ConnectionLimit.Use(listener, limit: 1);
        var serve = listener.Run(connection => ((Connection)connection).Done.Task).Build();
        Connection[] connections = [new(), new()];

        Array.ForEach(connections, connection => serve(connection));

        Assert.Equal([true, false], connections.Select(connection => connection.IsAborted));
    }

    private Connection Connect(string address, string? identity = null)
    {
        var connection = new Connection { RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 1) };
        _ = _limit.ServeAsync(connection, _ => connection.Done.Task, _known);
        if (identity is not null)
        {
            connection.Features.Get<ConnectionIdentity>()!.Authenticate(identity);
        }

        return connection;
    }

    private sealed class Connection : DefaultConnectionContext
    {
        public TaskCompletionSource Done { get; } = new();

        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }
}
