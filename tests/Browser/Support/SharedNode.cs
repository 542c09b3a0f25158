namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>One node shared by tests that use disjoint files, because starting a node takes longer than most tests.</summary>
public class SharedNode : IAsyncLifetime
{
    private Servers? _servers;

    /// <summary>Gets the number of nodes.</summary>
    protected virtual int Nodes => 1;

    /// <summary>Gets the secret that grants write access, or null if there is none and pages are read-only.</summary>
    protected virtual string? ReadWrite => null;

    /// <summary>Gets the secret that grants read access, or null if reading needs no sign-in.</summary>
    protected virtual string? ReadOnly => null;

    /// <summary>Gets further options of doozerd.</summary>
    protected virtual string[] Options => [];

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Returns a site for the node, with no page open. Without a browser, skips the test and starts nothing.</summary>
    internal async Task<Site> VisitAsync(Browser browser)
    {
        Browser.Require();
        _servers ??= await Servers.StartAsync(Nodes, ReadWrite, ReadOnly, Options);
        return new(browser, _servers, ownsServers: false);
    }

    public async Task DisposeAsync()
    {
        if (_servers is not null)
        {
            await _servers.DisposeAsync();
        }
    }
}

/// <summary>A shared node that requires sign-in.</summary>
public sealed class SharedWritableNode : SharedNode
{
    protected override string? ReadWrite => Site.ReadWrite;

    protected override string? ReadOnly => Site.ReadOnly;
}

/// <summary>
/// Three shared voters. A test that kills one must restart it. The last node must stay up, because the tests write to it.
/// </summary>
public sealed class SharedCluster : SharedNode
{
    protected override int Nodes => 3;
}
