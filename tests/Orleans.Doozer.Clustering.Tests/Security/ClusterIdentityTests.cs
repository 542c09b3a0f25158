using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Security;
using Orleans.Doozer.Testing;

namespace Orleans.Doozer.Clustering.Tests.Security;

/// <summary>Who gets in, on a real connection. Every port of a node begins with this handshake.</summary>
public sealed class ClusterIdentityTests : IDisposable
{
    private static readonly string Old = ClusterSecret.Create();
    private static readonly string New = ClusterSecret.Create();
    private readonly Authority _authority = new();
    private readonly string _file = Path.GetTempFileName();

    public void Dispose()
    {
        _authority.Dispose();
        File.Delete(_file);
    }

    [Fact]
    public async Task Secret_TheSame_LetsIn() =>
        Assert.True((await Meeting.OfAsync(ClusterIdentity.FromSecret(Old), ClusterIdentity.FromSecret(Old))).Succeeded);

    [Fact]
    public async Task Secret_Another_IsToldToBoth()
    {
        var meeting = await Meeting.OfAsync(ClusterIdentity.FromSecret(Old), ClusterIdentity.FromSecret(New));

        Assert.Contains("another secret", meeting.Client, StringComparison.Ordinal);
        Assert.NotNull(meeting.Server);
    }

    [Fact]
    public async Task Secret_OnlyOneHasOne_IsTold()
    {
        Assert.Equal("plain", (await Meeting.OfAsync(null, ClusterIdentity.FromSecret(Old))).Server);
        Assert.Contains("does not encrypt", (await Meeting.OfAsync(ClusterIdentity.FromSecret(Old), null)).Client, StringComparison.Ordinal);
    }

    /// <summary>A node that is killed just then: whoever takes it for a stranger gives up for good.</summary>
    [Fact]
    public async Task AsClientAsync_OtherSideHangsUp_IsNoStranger()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        (await listener.AcceptSocketAsync()).Dispose();

        var problem = await Assert.ThrowsAnyAsync<IOException>(() => Handshake.AsClientAsync(client.GetStream(), ClusterIdentity.FromSecret(Old), "127.0.0.1", default));

        Assert.IsNotType<StrangerException>(problem);
    }

    /// <summary>The three steps of a change: at each, those who have made it and those who have not get along.</summary>
    [Theory]
    [InlineData("O", "O N")]
    [InlineData("O N", "N O")]
    [InlineData("N O", "N")]
    public async Task Secret_WhileItChanges_AllGetAlong(string before, string after)
    {
        var (earlier, later) = (ClusterIdentity.FromSecret(Secrets(before)), ClusterIdentity.FromSecret(Secrets(after)));

        Assert.True((await Meeting.OfAsync(earlier, later)).Succeeded);
        Assert.True((await Meeting.OfAsync(later, earlier)).Succeeded);

        static string Secrets(string letters) => letters.Replace("O", Old, StringComparison.Ordinal).Replace("N", New, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("secret")]
    [InlineData("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")]
    public void Secret_ThatCouldBeGuessed_IsRefused(string secret) =>
        Assert.Contains("doozer secret", Assert.Throws<FormatException>(() => ClusterIdentity.FromSecret(secret)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task SecretFile_Changed_CountsASecondLaterAndWhatIsWrongDoesNot()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        var identity = ClusterIdentity.FromSecretFile(_file, time);

        File.WriteAllText(_file, "nonsense");
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True((await Meeting.OfAsync(ClusterIdentity.FromSecret(Old), identity)).Succeeded);
        Assert.Contains("too weak", identity.Problem, StringComparison.Ordinal);

        File.WriteAllText(_file, New + "\n");
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True((await Meeting.OfAsync(ClusterIdentity.FromSecret(New), identity)).Succeeded);
        Assert.False((await Meeting.OfAsync(ClusterIdentity.FromSecret(Old), identity)).Succeeded);
        Assert.Null(identity.Problem);
    }

    /// <summary>The caller knows both secrets and came with the old one, as who has it from a thief.</summary>
    [Fact]
    public async Task Secret_TakenBack_EndsWhatItOpenedASecondLater()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        var server = ClusterIdentity.FromSecretFile(_file, time);
        var session = 0;
        using var signedIn = server.WhileSecret(Old, () => session++);

        await using var call = await Call.OpenAsync(ClusterIdentity.FromSecret($"{Old},{New}"), server);
        foreach (var step in new[] { $"{Old}\n{New}", $"{New}\n{Old}" })
        {
            File.WriteAllText(_file, step);
            time.Advance(TimeSpan.FromSeconds(1));
            Assert.True(await call.IsOpenAsync());
        }

        Assert.True(server.IsSecret(Old));
        File.WriteAllText(_file, New);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.False(await call.IsOpenAsync());
        Assert.Equal((1, false, true), (session, server.IsSecret(Old), server.IsSecret(New)));
    }

    [Fact]
    public async Task Authority_Replaced_EndsWhomItLetInButARenewedCertificateDoesNot()
    {
        var time = new FakeTimeProvider();
        using var other = new Authority();
        var server = _authority.Certify(host: "server", time: time);
        await using var call = await Call.OpenAsync(_authority.Certify(host: "client"), server);

        _authority.Write("server", days: 30);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.InRange(server.Expires!.Value - DateTimeOffset.UtcNow, TimeSpan.FromDays(29), TimeSpan.FromDays(31));
        Assert.True(await call.IsOpenAsync());

        File.Copy(other.FilesOf("").Authority!, _authority.FilesOf("").Authority!, overwrite: true);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(await call.IsOpenAsync());
    }

    [Fact]
    public async Task Certificates_OfOneAuthority_LetIn() =>
        Assert.True((await Meeting.OfAsync(_authority.Certify(host: "client"), _authority.Certify(wanted: "client"))).Succeeded);

    [Fact]
    public async Task Certificates_WithAnotherNameOrEndedOrNone_GetNothing()
    {
        using var other = new Authority();
        var server = _authority.Certify(wanted: "client");

        Assert.False((await Meeting.OfAsync(_authority.Certify(host: "somebody"), server)).Succeeded);
        Assert.False((await Meeting.OfAsync(_authority.Certify(days: -1, host: "client"), server)).Succeeded);
        Assert.False((await Meeting.OfAsync(other.Certify(host: "client"), server)).Succeeded);
        Assert.False((await Meeting.OfAsync(ClusterIdentity.FromSecret(Old), server)).Succeeded);
    }

    [Fact]
    public async Task Certificates_Refused_SayWhyOnBothSides()
    {
        var stranger = await Meeting.OfAsync(_authority.Certify(host: "somebody"), _authority.Certify(wanted: "client"));
        Assert.Contains("'somebody' does not contain the name 'client'", stranger.Server, StringComparison.Ordinal);

        var late = await Meeting.OfAsync(_authority.Certify(), _authority.Certify(days: -1, host: "late"));
        Assert.Contains("its certificate is not accepted here: 'late' expired on ", late.Client, StringComparison.Ordinal);

        var ended = _authority.Certify(days: -1, host: "ended");
        Assert.Contains("'ended' expired on ", (await Meeting.OfAsync(ended, _authority.Certify())).Server, StringComparison.Ordinal);
        Assert.Contains("'ended' expired on ", ended.OwnProblem, StringComparison.Ordinal);
    }

    /// <summary>Whoever makes an authority a second time gives it the same name.</summary>
    [Theory]
    [InlineData("other", "'CN=other' issued 'db1', and DOOZER_TLSCA has only 'CN=authority'")]
    [InlineData("authority", "another CA named 'CN=authority' issued 'db1'")]
    public void Certificate_OfAnotherAuthority_SaysWhichIssuedIt(string name, string expected)
    {
        using var other = new Authority(name: name);
        other.Write("db1", days: 9);
        var own = other.FilesOf("db1");

        Assert.Contains(expected, ClusterIdentity.FromCertificates(_authority.FilesOf("").Authority, own.Certificate, own.Key).OwnProblem, StringComparison.Ordinal);
    }

    /// <summary>A program judges its own certificate as the others will.</summary>
    [Fact]
    public void Certificate_WithoutItsIssuers_SaysWhichOneIsMissing()
    {
        using var issuing = new Authority(_authority, "issuing");
        issuing.Write("node", days: 9);
        var (root, own) = (_authority.FilesOf("").Authority, issuing.FilesOf("node"));

        Assert.Contains("'issuing' in DOOZER_TLSCA is not a root CA: 'CN=authority' issued it", issuing.Certify().OwnProblem, StringComparison.Ordinal);
        Assert.Contains("'CN=issuing' issued 'node', and DOOZER_TLSCA has only 'CN=authority'", ClusterIdentity.FromCertificates(root, own.Certificate, own.Key).OwnProblem, StringComparison.Ordinal);

        File.AppendAllText(own.Certificate!, "\n" + File.ReadAllText(own.Authority!));
        Assert.Null(ClusterIdentity.FromCertificates(root, own.Certificate, own.Key).OwnProblem);
    }

    /// <summary>An authority gives wildcards to web servers, which are to be kept out.</summary>
    [Theory]
    [InlineData("doozer.example.com", "doozer.example.com", true)]
    [InlineData("doozer.example.com", "DOOZER.example.com", true)]
    [InlineData("*.example.com", "doozer.example.com", false)]
    [InlineData("*.example.com", "*.example.com", true)]
    [InlineData("node1", "doozer node", false)]
    public void Name_ThatIsAskedFor_IsComparedAsItIs(string host, string wanted, bool isAccepted) =>
        Assert.Equal(isAccepted, _authority.Certify(host: host, wanted: wanted).OwnProblem is null);

    [Fact]
    public void Token_InThePlaceOfTheSecret_IsToldAsSuch()
    {
        var token = AccessToken.Create("shop", ClusterIdentity.FromSecret(Old)).ToString();

        Assert.Contains("set DOOZER_TOKEN", Assert.Throws<FormatException>(() => ClusterIdentity.FromSecret(token)).Message, StringComparison.Ordinal);
        Assert.Contains("DOOZER_SECRET", Assert.Throws<FormatException>(() => AccessToken.Parse(Old)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void TokenFile_Changed_IsShownASecondLater()
    {
        var time = new FakeTimeProvider();
        var cluster = ClusterIdentity.FromSecret(Old);
        File.WriteAllText(_file, AccessToken.Create("one", cluster) + "\n");
        var identity = ClusterIdentity.FromTokenFile(_file, time: time);
        Assert.Equal("one", Shown());

        File.WriteAllText(_file, AccessToken.Create("two", cluster).ToString());
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("two", Shown());

        string? Shown() => AccessToken.NameOf(identity.ForClient("").ClientCertificateContext!.TargetCertificate);
    }

    [Fact]
    public void Tokens_ThatDoNotKnowAllSecrets_AreNamedBeforeAndAfterTheChange()
    {
        var (old, both) = (AccessToken.Create("old", ClusterIdentity.FromSecret(Old)), AccessToken.Create("both", ClusterIdentity.FromSecret($"{Old} {New}")));
        (string, string?)[] tokens = [("old", KnownKeys.Format(old)), ("both", KnownKeys.Format(both)), ("earlier", null)];

        Assert.Empty(Describe(Old));
        Assert.StartsWith("these access tokens expire with the old secret: old, earlier;", Assert.Single(Describe($"{Old} {New}")), StringComparison.Ordinal);
        Assert.StartsWith("the secret was changed, so these access tokens no longer work: old;", Assert.Single(Describe(New)), StringComparison.Ordinal);

        IEnumerable<string> Describe(string secrets) => KnownKeys.Describe(ClusterIdentity.FromSecret(secrets).Keys, tokens);
    }

    [Fact]
    public async Task Certificates_Renewed_AreReadByThemselves()
    {
        var time = new FakeTimeProvider();
        var server = _authority.Certify(days: -1, host: "server", time: time);
        var client = _authority.Certify(host: "client");
        Assert.False((await Meeting.OfAsync(client, server)).Succeeded);

        _authority.Write("server", days: 90);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.True((await Meeting.OfAsync(client, server)).Succeeded);
        Assert.InRange(server.Expires!.Value - DateTimeOffset.UtcNow, TimeSpan.FromDays(89), TimeSpan.FromDays(91));
    }
}
