using System.Text;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Runtime.Tests.Access;

/// <summary>Tests the rules for access tokens that depend on the store's contents.</summary>
public sealed class TokenWriteTests : IAsyncLifetime
{
    private static readonly AccessEntry Rights = new("key", [], ["/**"], Operates: false);
    private static readonly Principal Shop = Principal.OfToken("shop", Rights);
    private static readonly Principal Billing = Principal.OfToken("billing", Rights);
    private static readonly Principal Operator = Principal.OfToken("operator", Rights with { Operates = true });
    private static readonly Principal Secret = Principal.OfSecret(new(CanRead: true, CanWrite: true));
    private static readonly DoozerWrite File = new(WriteKind.Set, "/file", "value"u8.ToArray());
    private readonly StallableStore _store = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lease_InEitherBranch_IsChangedOnlyByItsOwnerOrAnOperator(bool isElse)
    {
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(Shop, isElse, Grant(1), Grant(2), Grant(3), File));
        Assert.Equal("value", _store.Node.Current.GetEntry(File.Path)?.Text);

        Assert.Equal(DoozerErrorCode.AccessDenied, await WriteAsync(Billing, isElse, Grant(1)));
        Assert.Equal(DoozerErrorCode.AccessDenied, await WriteAsync(Billing, isElse, Grant(4), Revoke(1)));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(Shop, isElse, Revoke(1)));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(Operator, isElse, Revoke(2)));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(Secret, isElse, Revoke(3)));
    }

    [Fact]
    public async Task Leases_ListedByAToken_AreItsOwnWithoutAnEmptyPageBeforeTheEnd()
    {
        await WriteAsync(Billing, false, Grant(1), Grant(2), Grant(3), Grant(5));
        await WriteAsync(Shop, false, Grant(4));
        var request = new WalkRequest(LeaseOwners.All, DoozerRead.Linearizable, null, Limit: 2);

        var first = await ListAsync(request);
        var last = await ListAsync(request with { After = Grant(4).Path });

        Assert.Equal(Grant(4).Path, Assert.Single(first.Entries).Path);
        Assert.Empty(last.Entries);
        Assert.False(last.More);
    }

    [Fact]
    public async Task Write_NotPermitted_IsDenied() =>
        Assert.Equal(DoozerErrorCode.AccessDenied, await WriteAsync(Shop, false, File with { Path = "/ctl/motto" }));

    [Theory]
    [InlineData(79, DoozerErrorCode.None)]
    [InlineData(81, DoozerErrorCode.LimitExceeded)]
    public async Task Write_StoreIsNearlyFull_LeavesTheLastFifthToOperators(int percent, DoozerErrorCode expected)
    {
        await _store.SetAsync("/large", new byte[100_000]);
        _store.Options.MaxStoreBytes = _store.Node.Current.SizeBytes * 100 / percent;

        Assert.Equal(expected, await WriteAsync(Shop, false, File));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(Operator, false, File));
    }

    [Fact]
    public async Task Write_TokenHasAQuota_IsLimitedOnlyForThatToken()
    {
        await _store.SetAsync(TokenLimits.PathOf("shop"), new TokenLimits(Quota: 1).Encode());

        Assert.Equal(DoozerErrorCode.LimitExceeded, await WriteAsync(Shop, false, File));
        Assert.Equal(DoozerErrorCode.None, await WriteAsync(Billing, false, File));
    }

    [Fact]
    public async Task Token_DuringARenewal_IsFoundByEitherKeyAndByNoOther()
    {
        await StoreAsync(AccessEntry.PathOf("shop"), Rights);
        await StoreAsync(AccessEntry.RenewedPathOf("shop"), Rights with { Key = "new" });
        var view = _store.Node.Current;

        Assert.Equal(AccessEntry.PathOf("shop"), Principal.FindToken(view, "shop", "key")?.Path);
        Assert.Equal(AccessEntry.RenewedPathOf("shop"), Principal.FindToken(view, "shop", "new")?.Path);
        Assert.Null(Principal.FindToken(view, "shop", "wrong"));
        Assert.Null(Principal.FindToken(view, "billing", "key"));
    }

    [Fact]
    public async Task Tokens_ListedByALimitedToken_AreOnlyItself()
    {
        await StoreAsync(AccessEntry.PathOf("shop"), Rights);
        await StoreAsync(AccessEntry.PathOf("billing"), Rights);

        Assert.Single(Principal.OfToken("shop", Rights with { Writes = ["/shop/**"] }).ListTokens(_store.Node.Current));
        Assert.Equal(2, Operator.ListTokens(_store.Node.Current).Count());
    }

    [Fact]
    public async Task Write_AsksForTheValueOfAForeignFile_IsDenied()
    {
        var limited = Principal.OfToken("shop", Rights with { Writes = [File.Path] });
        var request = new WriteRequest(_store.Node.NewRequestId(), new DoozerTransaction([], [File], []), ["/private"]);

        var (_, denial) = await limited.AuthorizeAsync(request, _store.Node, default);

        Assert.Equal(DoozerErrorCode.AccessDenied, denial?.Code);
    }

    private static DoozerWrite Grant(int lease) =>
        new(WriteKind.Set, new LeaseId(lease).Path, LeaseFile.Format(TimeSpan.FromHours(1), "worker"));

    private static DoozerWrite Revoke(int lease) => new(WriteKind.Delete, Grant(lease).Path);

    private Task StoreAsync(string path, AccessEntry entry) => _store.SetAsync(path, Encoding.UTF8.GetBytes(entry.ToString()));

    private Task<WalkReply> ListAsync(WalkRequest request) =>
        LeaseOwners.ListAsync(new(_store.Node, TimeProvider.System), request, "shop", default);

    private async Task<DoozerErrorCode> WriteAsync(Principal principal, bool isElse, params DoozerWrite[] writes)
    {
        DoozerTransaction transaction = isElse ? new([new("/missing", CompareKind.Exists)], [], writes) : new([], writes, []);
        var (request, denial) = await principal.AuthorizeAsync(new(_store.Node.NewRequestId(), transaction), _store.Node, default);
        var error = denial?.Code ?? (await principal.SubmitAsync(request, _store.Node)).Error;
        return error == DoozerErrorCode.RevisionMismatch ? DoozerErrorCode.None : error;
    }
}
