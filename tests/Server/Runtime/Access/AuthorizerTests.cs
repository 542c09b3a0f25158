using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Tests.Access;

public sealed class AuthorizerTests
{
    private const string Lease = "/ctl/lease/00000000000000aa";

    private readonly Dictionary<string, Principal> _principals = new()
    {
        ["no secret"] = Principal.OfSecret(default),
        ["read secret"] = Principal.OfSecret(new(CanRead: true, CanWrite: false)),
        ["write secret"] = Principal.OfSecret(new(CanRead: true, CanWrite: true)),
        ["reader"] = Principal.OfToken("reader", new("key", ["/shop/**"], [], Operates: false)),
        ["shop"] = Principal.OfToken("shop", new("key", ["/shared/*"], ["/shop/**", "/queue/1*"], Operates: false)),
        ["all"] = Principal.OfToken("all", new("key", [], ["/**"], Operates: false)),
        ["operator"] = Principal.OfToken("operator", new("key", [], [], Operates: true)),
        ["invalid"] = Principal.OfToken("invalid", new("key", ["no glob"], ["no glob"], Operates: false)),
    };

    /// <summary>Each row lists every principal that is allowed; all others must be denied.</summary>
    [Theory]
    [InlineData("any read", "", "read secret, write secret, reader, shop, all, operator")]
    [InlineData("any write", "", "write secret, shop, all, operator")]
    [InlineData("read", "/shop/a", "read secret, write secret, reader, shop, all")]
    [InlineData("read", "/shop", "read secret, write secret, reader, shop, all")]
    [InlineData("read", "/shopping", "read secret, write secret, all")]
    [InlineData("read", "/ctl/access/shop", "read secret, write secret, shop, all, operator")]
    [InlineData("read", "/ctl/access/shop~new", "read secret, write secret, shop, all, operator")]
    [InlineData("read", Lease, "read secret, write secret, shop, all, operator")]
    [InlineData("read", "/share", "read secret, write secret, all")]
    [InlineData("glob", "/shared/*", "read secret, write secret, shop, all")]
    [InlineData("glob", "/shared/**", "read secret, write secret, all")]
    [InlineData("glob", "/ctl/lease/*", "read secret, write secret, all, operator")]
    [InlineData("list", "/shop", "read secret, write secret, reader, shop, all")]
    [InlineData("list", "/", "read secret, write secret, all")]
    [InlineData("list", "no path", "read secret, write secret")]
    [InlineData("set alone", "/shop/a", "write secret, shop, all")]
    [InlineData("set", "/shop/a", "write secret, shop, all")]
    [InlineData("set", "/shared/a", "write secret, all")]
    [InlineData("set", "/ctl/cal/0", "write secret, operator")]
    [InlineData("set", "/ctl/access/shop", "write secret, operator")]
    [InlineData("set", Lease, "write secret, shop, all, operator")]
    [InlineData("delete in else", "/shared/a", "write secret, all")]
    [InlineData("append", "/shop", "write secret, shop, all")]
    [InlineData("append", "/queue", "write secret, all")]
    [InlineData("append", "/ctl", "write secret, operator")]
    [InlineData("append", "/ctl/lease", "write secret, operator")]
    [InlineData("add", "/shop/a", "write secret, shop, all")]
    [InlineData("add", "/shared/a", "write secret, all")]
    [InlineData("nop", "/", "write secret, shop, all, operator")]
    [InlineData("compare", "/shared/a", "write secret, shop, all")]
    [InlineData("compare", "/private", "write secret, all")]
    [InlineData("read afterward", "/private", "write secret, all")]
    public void Authorize_ByRequest_AllowsOnlyThePermittedPrincipals(string action, string path, string allowed)
    {
        var denials = _principals.ToDictionary(entry => entry.Key, entry => Authorize(entry.Value, action, path));

        Assert.Equal(allowed, string.Join(", ", denials.Where(entry => entry.Value is null).Select(entry => entry.Key)));
        Assert.All(denials.Values.OfType<Denial>(), denial => Assert.Equal(DoozerErrorCode.AccessDenied, denial.Code));
    }

    [Theory]
    [InlineData("/config/NAME/a", false, false)]
    [InlineData("/keys/NAME/a", true, false)]
    [InlineData(ServiceFiles.Root + "/NAME/a", true, true)]
    [InlineData("/leader/NAME", true, false)]
    [InlineData("/leader/NAME%2Fa", true, false)]
    [InlineData("/lock/NAME%2Fa/1", true, false)]
    [InlineData("/lock/" + LockQueueFiles.EscapedElectionPrefix + "NAME/1", true, false)]
    [InlineData("/semaphore/NAME/1", true, false)]
    [InlineData("/job/NAME%2Fa/state", true, false)]
    public void Token_ForAService_ReachesNoServiceWithALongerName(string path, bool writesOwn, bool readsOther)
    {
        var shop = Principal.OfToken("shop", new("key", ServiceGlobs.Reads(["shop"]), ServiceGlobs.Writes(["shop"]), false));
        var own = path.Replace("NAME", "shop", StringComparison.Ordinal);
        var other = path.Replace("NAME", "shopping", StringComparison.Ordinal);

        Assert.Null(shop.AuthorizeRead(own));
        Assert.Equal(writesOwn, shop.AuthorizeWrite(own) is null);
        Assert.Equal(readsOther, shop.AuthorizeRead(other) is null);
        Assert.NotNull(shop.AuthorizeWrite(other));
    }

    [Theory]
    [InlineData("read secret", "^permission denied$")]
    [InlineData("reader", "^permission denied: .*'reader' lacks permission .*write /lock/a$")]
    [InlineData("shop", "^permission denied: .*'shop' lacks permission .*write /lock/a$")]
    public void Denial_OfALeaseWithALock_NamesTheLock(string principal, string pattern)
    {
        var transaction = new DoozerTransaction([], [new(WriteKind.Set, Lease), new(WriteKind.Set, "/lock/a")], []);

        var denial = _principals[principal].Authorize(transaction, []);

        Assert.Equal(DoozerErrorCode.AccessDenied, denial?.Code);
        Assert.Matches(pattern, denial?.Message);
    }

    [Theory]
    [InlineData("/", true)]
    [InlineData("/shop", true)]
    [InlineData("/queue", true)]
    [InlineData("/a", false)]
    [InlineData("/shared/a", false)]
    [InlineData("/shop//a", false)]
    public void MayReadBelow_ByDirectory_HoldsOnlyIfAPatternLeadsThere(string directory, bool expected) =>
        Assert.Equal(expected, _principals["shop"].MayReadBelow(directory));

    private static Denial? Authorize(Principal principal, string action, string path) => action switch
    {
        "any read" => principal.AuthorizeAnyRead(),
        "any write" => principal.AuthorizeAnyWrite(),
        "read" => principal.AuthorizeRead(path),
        "glob" => principal.AuthorizeRead(Glob.Parse(path)),
        "list" => principal.AuthorizeList(path),
        "set alone" => principal.AuthorizeWrite(path),
        "set" => principal.Authorize(new([], [new(WriteKind.Set, path)], []), []),
        "delete in else" => principal.Authorize(new([], [], [new(WriteKind.Delete, path)]), []),
        "append" => principal.Authorize(new([], [new(WriteKind.Append, path)], []), []),
        "add" => principal.Authorize(new([], [new(WriteKind.Add, path)], []), []),
        "nop" => principal.Authorize(new([], [new(WriteKind.Nop, path)], []), []),
        "compare" => principal.Authorize(new([new(path, CompareKind.At, new(1))], [], []), []),
        "read afterward" => principal.Authorize(new([], [], []), [path]),
        _ => throw new ArgumentOutOfRangeException(nameof(action)),
    };
}
