using System.Text;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>The rules of <see cref="Authorizer"/> that depend on the store's state.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class TokenAuthorizationTests
{
    private static readonly AccessEntry Entry = new("key", [], ["/shop/**"], Operates: false);
    private static readonly Principal Shop = Principal.OfToken("shop", Entry);
    private static readonly Principal Operator = Principal.OfToken("admin", Entry with { Operates = true });
    private static readonly Principal Member = Principal.OfSecret(new(CanRead: true, CanWrite: true));

    [Fact]
    public async Task Lease_OfAToken_IsChangedOnlyByItsOwnerOrAnOperator()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var store = cluster.Node(0).Store;
        var path = new LeaseId(0xaa).Path;
        var text = Encoding.UTF8.GetString(LeaseFile.Format(TimeSpan.FromHours(1), "worker"));
        var other = Principal.OfToken("other", Entry);

        Assert.Equal(DoozerErrorCode.None, await WriteAsync(store, Shop, WriteKind.Set, path, text));

        Assert.Equal($"{text} [token shop]", store.Current.GetEntry(path)?.Text);
        Assert.Equal(DoozerErrorCode.AccessDenied, await WriteAsync(store, other, WriteKind.Delete, path));
        Assert.Equal(DoozerErrorCode.AccessDenied, await WriteAsync(store, other, WriteKind.Set, path, text));
        foreach (var allowed in new[] { Shop, Operator, Member })
        {
            var revocation = new WriteRequest(default, WriteKind.Delete, path, default, Revision.Clobber);
            Assert.Null((await allowed.AuthorizeAsync(revocation, store, default)).Denial);
        }
    }

    [Fact]
    public async Task Write_StoreIsNearlyFull_IsDeniedToTokensButNotToOperators()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 100_000);
        var store = cluster.Node(0).Store;
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(store, Shop, WriteKind.Set, "/shop/large", new('x', 85_000)));

        Assert.Equal(DoozerErrorCode.LimitExceeded, await WriteAsync(store, Shop, WriteKind.Set, "/shop/a"));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(store, Operator, WriteKind.Set, "/shop/a"));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(store, Member, WriteKind.Set, "/shop/a"));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(store, Shop, WriteKind.Delete, "/shop/large"));
    }

    [Fact]
    public async Task FindToken_DuringRenewal_MatchesEachEntryByItsKey()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var store = cluster.Node(0).Store;
        await WriteAsync(store, Member, WriteKind.Set, AccessEntry.PathOf("shop"), $"{Entry}");
        await WriteAsync(store, Member, WriteKind.Set, AccessEntry.RenewedPathOf("shop"), $"{Entry with { Key = "new" }}");
        await WriteAsync(store, Member, WriteKind.Set, AccessEntry.PathOf("future"), $"{Entry}unknown rule\n");

        Assert.Equal(AccessEntry.PathOf("shop"), Principal.FindToken(store.Current, "shop", "key")?.Path);
        Assert.Equal(AccessEntry.RenewedPathOf("shop"), Principal.FindToken(store.Current, "shop", "new")?.Path);
        Assert.Null(Principal.FindToken(store.Current, "shop", "wrong"));
        Assert.Null(Principal.FindToken(store.Current, "other", "key"));
        Assert.Null(Principal.FindToken(store.Current, "future", "key"));
    }

    private static async Task<DoozerErrorCode> WriteAsync(
        IStoreNode store, Principal principal, WriteKind kind, string path, string value = "")
    {
        var write = new WriteRequest(store.NewRequestId(), kind, path, Encoding.UTF8.GetBytes(value), Revision.Clobber);
        var (request, denial) = await principal.AuthorizeAsync(write, store, default);
        return denial?.Code ?? (await store.WriteAsync(request, default)).Error;
    }
}
