using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Viewer.Tests.Support;

/// <summary>
/// Gives each test a web server with both passwords and two stores. The token may write <c>/own</c> and the job and
/// the streams' service of that name, and must never see the word <see cref="Hidden"/>.
/// </summary>
public abstract class TenantSiteTest : IAsyncLifetime
{
    protected const string Hidden = "hidden";
    private readonly DoozerMetrics _metrics = DoozerMetrics.CreateUnpublished();

    protected static AccessToken Token { get; } = AccessToken.Create("shop", ClusterIdentity.FromSecret(ClusterSecret.Create()));

    private protected SingleNodeStore Store { get; } = new();

    private protected SingleNodeStore Second { get; } = new() { Store = "second" };

    private protected LogLines Log { get; } = new();

    private protected Site Site { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Store.Status = Store.Status with { OldestRevision = new(1) };
        Permit(reads: [], writes: ["/own/**", JobFiles.AllOf("own"), "/orleans-stream/own/**"]);
        Store.Set(AccessEntry.PathOf(Hidden), new AccessEntry("key", [], ["/owner/**"], false).ToString());
        foreach (var path in new[] { $"/{Hidden}/a", $"/owner/{Hidden}", "/owner/a", "/ctl/own/a" })
        {
            Store.Set(path, Hidden);
        }

        Store.Set(JobFiles.StateOf("owner"), $$$"""{"plan":{"cron":"{{{Hidden}}}","zone":"UTC"}}""");
        Store.Set(JobFiles.StateOf("own"), """{"plan":{"cron":"0 2 * * *","zone":"UTC"}}""");
        Store.Set("/own/a", "visible");

        // The second store knows the token too, so only the rule about stores can reject it there.
        Second.Set(AccessEntry.PathOf(Token.Name), new AccessEntry(Token.Key, [], ["/**"], false).ToString());
        var silo = new ServiceCollection().AddSingleton<IStoreNodes>(new Stores(Store, Second))
            .AddSingleton<IStoreInspectors>(Store).AddSingleton(_metrics).AddOptions().BuildServiceProvider();
        Site = await Site.StartAsync(silo, ["default", "second"], SetPasswords, logging: logging => logging.AddProvider(Log));

        static void SetPasswords(DoozerViewerOptions options)
        {
            options.ReadWriteSecret = Site.WriteSecret;
            options.ReadOnlySecret = Site.ReadSecret;
        }
    }

    public async Task DisposeAsync()
    {
        await Site.DisposeAsync();
        _metrics.Dispose();
        Log.Dispose();
    }

    protected static (string, string) Bearer(object secret) => ("Authorization", $"Bearer {secret}");

    protected void Permit(string[] reads, string[] writes) =>
        Store.Set(AccessEntry.PathOf(Token.Name), new AccessEntry(Token.Key, reads, writes, Operates: false).ToString());

    protected async Task SignInAsync(object secret) => Assert.Equal(HttpStatusCode.OK, await Site.SignInAsync($"{secret}"));

    private sealed class Stores(params SingleNodeStore[] stores) : IStoreNodes
    {
        public NodeId Self => stores[0].Self;

        public IStoreNode Get(string store) => stores.Single(each => each.Store == store);
    }
}
