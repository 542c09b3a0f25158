using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests.Security;

/// <summary>Tests authentication on a real connection. Every port of a node begins with this handshake.</summary>
public sealed class ClusterIdentityTests : IDisposable
{
    private static readonly string Old = ClusterSecret.Create();
    private static readonly string New = ClusterSecret.Create();
    private readonly TestCertificateAuthority _authority = new();
    private readonly string _file = Path.GetTempFileName();

    public void Dispose()
    {
        _authority.Dispose();
        File.Delete(_file);
    }

    [Fact]
    public async Task Secret_Matching_Authenticates() =>
        Assert.True((await HandshakeResult.OfAsync(ClusterIdentity.FromSecret(Old), ClusterIdentity.FromSecret(Old))).Succeeded);

    [Fact]
    public async Task Secret_Mismatched_IsReportedOnBothSides()
    {
        var meeting = await HandshakeResult.OfAsync(ClusterIdentity.FromSecret(Old), ClusterIdentity.FromSecret(New));

        Assert.Contains("another secret", meeting.Client, StringComparison.Ordinal);
        Assert.NotNull(meeting.Server);
    }

    [Fact]
    public async Task Secret_OnOneSideOnly_IsReported()
    {
        Assert.Equal("plain", (await HandshakeResult.OfAsync(null, ClusterIdentity.FromSecret(Old))).Server);
        Assert.Contains("does not encrypt", (await HandshakeResult.OfAsync(ClusterIdentity.FromSecret(Old), null)).Client, StringComparison.Ordinal);
    }

    /// <summary>
    /// A node may be killed during the handshake. A client that took this for an authentication failure would never retry.
    /// </summary>
    [Fact]
    public async Task AsClientAsync_PeerDisconnects_IsNotAnAuthenticationFailure()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        (await listener.AcceptSocketAsync()).Dispose();

        var problem = await Assert.ThrowsAnyAsync<IOException>(() => Handshake.AsClientAsync(client.GetStream(), ClusterIdentity.FromSecret(Old), "127.0.0.1", default));

        Assert.IsNotType<StrangerException>(problem);
    }

    /// <summary>
    /// At each of the three rotation steps, nodes that have taken the step interoperate with those that have not.
    /// </summary>
    [Theory]
    [InlineData("O", "O N")]
    [InlineData("O N", "N O")]
    [InlineData("N O", "N")]
    public async Task Secret_DuringRotation_AllNodesAuthenticate(string before, string after)
    {
        var (earlier, later) = (ClusterIdentity.FromSecret(Secrets(before)), ClusterIdentity.FromSecret(Secrets(after)));

        Assert.True((await HandshakeResult.OfAsync(earlier, later)).Succeeded);
        Assert.True((await HandshakeResult.OfAsync(later, earlier)).Succeeded);

        static string Secrets(string letters) => letters.Replace("O", Old, StringComparison.Ordinal).Replace("N", New, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("secret")]
    [InlineData("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")]
    [InlineData("0123456789abcdefghijklmnopqrstu")]
    public void Secret_Weak_IsRejected(string secret) =>
        Assert.Contains("doozer secret", Assert.Throws<FormatException>(() => ClusterIdentity.FromSecret(secret)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task SecretFile_Changed_ReloadsAfterASecondAndIgnoresInvalidContent()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        var identity = ClusterIdentity.FromSecretFile(_file, time);

        File.WriteAllText(_file, "nonsense");
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True((await HandshakeResult.OfAsync(ClusterIdentity.FromSecret(Old), identity)).Succeeded);
        Assert.Contains("too weak", identity.Problem, StringComparison.Ordinal);

        File.WriteAllText(_file, New + "\n");
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True((await HandshakeResult.OfAsync(ClusterIdentity.FromSecret(New), identity)).Succeeded);
        Assert.False((await HandshakeResult.OfAsync(ClusterIdentity.FromSecret(Old), identity)).Succeeded);
        Assert.Null(identity.Problem);
    }

    /// <summary>
    /// The client knows both secrets and authenticated with the old one, as the holder of a stolen secret would.
    /// </summary>
    [Fact]
    public async Task Secret_Revoked_ClosesItsConnectionsAfterASecond()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        var server = ClusterIdentity.FromSecretFile(_file, time);
        var session = 0;
        using var signedIn = server.WhileSecret(Old, () => session++);

        await using var call = await ConnectionPair.OpenAsync(ClusterIdentity.FromSecret($"{Old},{New}"), server);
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

    /// <summary>A session or connection is registered after its authentication, so it can miss the reload.</summary>
    [Fact]
    public void Secret_RevokedDuringASignIn_ClosesThatSessionOnce()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        var server = ClusterIdentity.FromSecretFile(_file, time);
        Assert.True(server.IsSecret(Old));
        File.WriteAllText(_file, New);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(server.IsSecret(New));
        var closed = 0;

        using var signedIn = server.WhileSecret(Old, () => closed++);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(1, closed);
    }

    [Fact]
    public async Task Ca_Replaced_ClosesItsConnectionsButARenewedCertificateDoesNot()
    {
        var time = new FakeTimeProvider();
        using var other = new TestCertificateAuthority();
        var server = _authority.Certify(host: "server", time: time);
        await using var call = await ConnectionPair.OpenAsync(_authority.Certify(host: "client"), server);

        _authority.Write("server", days: 30);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.InRange(server.Expires!.Value - DateTimeOffset.UtcNow, TimeSpan.FromDays(29), TimeSpan.FromDays(31));
        Assert.True(await call.IsOpenAsync());

        File.Copy(other.FilesOf("").Authority!, _authority.FilesOf("").Authority!, overwrite: true);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(await call.IsOpenAsync());
    }

    [Fact]
    public async Task Certificates_FromTheSameCa_Authenticate() =>
        Assert.True((await HandshakeResult.OfAsync(_authority.Certify(host: "client"), _authority.Certify(wanted: "client"))).Succeeded);

    [Fact]
    public async Task Certificates_WrongNameExpiredOrMissing_AreRejected()
    {
        using var other = new TestCertificateAuthority();
        var server = _authority.Certify(wanted: "client");

        Assert.False((await HandshakeResult.OfAsync(_authority.Certify(host: "somebody"), server)).Succeeded);
        Assert.False((await HandshakeResult.OfAsync(_authority.Certify(days: -1, host: "client"), server)).Succeeded);
        Assert.False((await HandshakeResult.OfAsync(other.Certify(host: "client"), server)).Succeeded);
        Assert.False((await HandshakeResult.OfAsync(ClusterIdentity.FromSecret(Old), server)).Succeeded);
    }

    [Fact]
    public async Task Certificates_Rejected_ReportTheReasonOnBothSides()
    {
        var stranger = await HandshakeResult.OfAsync(_authority.Certify(host: "somebody"), _authority.Certify(wanted: "client"));
        Assert.Contains("'somebody' does not contain the name 'client'", stranger.Server, StringComparison.Ordinal);

        var late = await HandshakeResult.OfAsync(_authority.Certify(), _authority.Certify(days: -1, host: "late"));
        Assert.Matches("not accepted here.*'late' expired", late.Client);

        var ended = _authority.Certify(days: -1, host: "ended");
        Assert.Contains("'ended' expired on ", (await HandshakeResult.OfAsync(ended, _authority.Certify())).Server, StringComparison.Ordinal);
        Assert.Contains("'ended' expired on ", ended.OwnProblem, StringComparison.Ordinal);
    }

    /// <summary>A CA that is created again usually has the same name.</summary>
    [Theory]
    [InlineData("other", "'CN=other' issued 'db1'.* DOOZER_TLSCA .*'CN=authority'")]
    [InlineData("authority", "another CA .*'CN=authority' issued 'db1'")]
    public void Certificate_FromAnotherCa_ReportsTheIssuer(string name, string pattern)
    {
        using var other = new TestCertificateAuthority(name: name);
        other.Write("db1", days: 9);
        var own = other.FilesOf("db1");

        var identity = ClusterIdentity.FromCertificates(_authority.FilesOf("").Authority, own.Certificate, own.Key);

        Assert.Matches(pattern, identity.OwnProblem);
    }

    /// <summary>A process validates its own certificate as its peers will.</summary>
    [Fact]
    public void Certificate_WithoutItsIssuers_ReportsWhichOneIsMissing()
    {
        using var issuing = new TestCertificateAuthority(_authority, "issuing");
        issuing.Write("node", days: 9);
        var (root, own) = (_authority.FilesOf("").Authority, issuing.FilesOf("node"));

        Assert.Matches("'issuing' in DOOZER_TLSCA .*not a root CA.*'CN=authority'", issuing.Certify().OwnProblem);
        Assert.Matches(
            "'CN=issuing' issued 'node'.* DOOZER_TLSCA .*'CN=authority'",
            ClusterIdentity.FromCertificates(root, own.Certificate, own.Key).OwnProblem);

        File.AppendAllText(own.Certificate!, "\n" + File.ReadAllText(own.Authority!));
        Assert.Null(ClusterIdentity.FromCertificates(root, own.Certificate, own.Key).OwnProblem);
    }

    /// <summary>A CA issues wildcard certificates to web servers, which must not be admitted.</summary>
    [Theory]
    [InlineData("doozer.example.com", "doozer.example.com", true)]
    [InlineData("doozer.example.com", "DOOZER.example.com", true)]
    [InlineData("*.example.com", "doozer.example.com", false)]
    [InlineData("*.example.com", "*.example.com", true)]
    [InlineData("node1", "doozer node", false)]
    [InlineData("doozer.example.com", "example.com", false)]
    [InlineData("doozer.example.com", "doozer", false)]
    public void Name_Required_IsComparedLiterally(string host, string wanted, bool isAccepted) =>
        Assert.Equal(isAccepted, _authority.Certify(host: host, wanted: wanted).OwnProblem is null);

    [Theory]
    [InlineData("db1 db2", "common", false)]
    [InlineData("db1 db2", "db2", true)]
    [InlineData("db1 192.0.2.1", "192.0.2.1", true)]
    [InlineData("192.0.2.1", "common", true)]
    [InlineData("", "common", true)]
    [InlineData("", "unit", false)]
    [InlineData("", "comm", false)]
    public void Name_Required_IsTheCommonNameOnlyWithoutDnsNames(string alternatives, string wanted, bool isAccepted)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=common, OU=unit", key, HashAlgorithmName.SHA256);
        if (alternatives.Length > 0)
        {
            var names = new SubjectAlternativeNameBuilder();
            var byKind = alternatives.Split(' ').ToLookup(name => IPAddress.IsValid(name));
            byKind[false].ToList().ForEach(names.AddDnsName);
            byKind[true].Select(IPAddress.Parse).ToList().ForEach(names.AddIpAddress);
            request.CertificateExtensions.Add(names.Build());
        }

        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(_file, certificate.ExportCertificatePem());

        Assert.Equal(isAccepted, ClusterIdentity.FromCertificates(_file, null, null, wanted).Accepts(certificate, null));
    }

    [Theory]
    [InlineData("DOOZER_TOKEN")]
    [InlineData("DOOZER_TOKEN_FILE")]
    [InlineData("no token")]
    public void Client_WithACaAndAName_TrustsOnlyNodesThatHaveBoth(string variable)
    {
        using var other = new TestCertificateAuthority();
        var node = _authority.Certify();
        var token = AccessToken.Create("shop", node).ToString();
        File.WriteAllText(_file, token);
        var variables = new Dictionary<string, string?>
        {
            ["DOOZER_TLSCA"] = _authority.FilesOf("").Authority,
            ["DOOZER_TLSNAME"] = "node",
            [variable] = variable == "DOOZER_TOKEN" ? token : _file,
        };

        var client = IdentitySettings.FromEnvironment(variables.GetValueOrDefault).Open(acceptsToken: true)!;

        Assert.True(Trusts(client, node));
        Assert.False(Trusts(client, _authority.Certify(host: "printer")));
        Assert.False(Trusts(client, other.Certify()));
    }

    [Fact]
    public void Token_IssuedDuringARotation_TrustsOnlyNodesWithEitherSecret()
    {
        var client = ClusterIdentity.FromToken(AccessToken.Create("shop", ClusterIdentity.FromSecret($"{Old}\n{New}")));

        Assert.True(Trusts(client, ClusterIdentity.FromSecret(Old)));
        Assert.True(Trusts(client, ClusterIdentity.FromSecret(New)));
        Assert.False(Trusts(client, ClusterIdentity.FromSecret(ClusterSecret.Create())));
        Assert.False(Trusts(client, client));
    }

    [Fact]
    public void Secrets_Several_PresentTheFirst() =>
        Assert.True(Trusts(ClusterIdentity.FromSecret(Old), ClusterIdentity.FromSecret($"{Old}\n{New}")));

    [Fact]
    public void Secret_WeakOnALaterLine_IsRejected() =>
        Assert.Throws<FormatException>(() => ClusterIdentity.FromSecret($"{Old}\nsecret"));

    [Fact]
    public void Secret_Generated_Has190Bits()
    {
        var alphabet = Enumerable.Range(0, 200).SelectMany(_ => ClusterSecret.Create()).Distinct().Count();

        Assert.True(Old.Length * Math.Log2(alphabet) >= 190);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Server_ClientShowsNoCertificate_RejectsIt(bool admitsTokens) => Assert.All(
        [ClusterIdentity.FromSecret(Old).ForServer(admitsTokens), _authority.Certify().ForServer(admitsTokens)],
        server => Assert.False(
            server.RemoteCertificateValidationCallback!(this, null, null, SslPolicyErrors.RemoteCertificateNotAvailable)));

    [Fact]
    public void TlsOptions_OfBothSides_NeitherResumeSessionsNorDownloadCertificates()
    {
        var server = ClusterIdentity.FromSecret(Old).ForServer();
        var client = ClusterIdentity.FromSecret(Old).ForClient("node");

        Assert.False(server.AllowTlsResume);
        Assert.False(client.AllowTlsResume);
        Assert.True(server.CertificateChainPolicy!.DisableCertificateDownloads);
        Assert.True(client.CertificateChainPolicy!.DisableCertificateDownloads);
    }

    [Fact]
    public async Task Secret_RevokedOnlyAtTheClient_ClosesItsConnection()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        await using var call =
            await ConnectionPair.OpenAsync(ClusterIdentity.FromSecretFile(_file, time), ClusterIdentity.FromSecret(Old));

        File.WriteAllText(_file, New);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.False(await call.IsOpenAsync());
    }

    [Fact]
    public void Secret_RevokedAfterOtherSessionsClosedAndTheFileWasMissing_ClosesEachRemainingSession()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        var written = File.GetLastWriteTimeUtc(_file);
        var server = ClusterIdentity.FromSecretFile(_file, time);
        var closed = 0;
        server.WhileSecret(Old, () => closed++)!.Dispose();
        using var first = server.WhileSecret(Old, () => closed++);
        using var second = server.WhileSecret(Old, () => closed++);
        server.WhileSecret(Old, () => closed++)!.Dispose();
        File.Delete(_file);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(0, closed);

        // A secret that a container receives through a link keeps its timestamp.
        File.WriteAllText(_file, New);
        File.SetLastWriteTimeUtc(_file, written);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(2, closed);
    }

    [Fact]
    public void Secret_RevocationIsNoticedByASignIn_ClosesTheOtherSessions()
    {
        var time = new FakeTimeProvider();
        File.WriteAllText(_file, Old);
        var server = ClusterIdentity.FromSecretFile(_file, time);
        var closed = 0;
        time.Advance(TimeSpan.FromSeconds(0.5));
        using var session = server.WhileSecret(Old, () => closed++);
        File.WriteAllText(_file, New);
        time.Advance(TimeSpan.FromSeconds(0.5));

        Assert.False(server.IsSecret(Old));
        Assert.Equal(1, closed);
    }

    [Fact]
    public async Task Ca_Added_KeepsAConnectionThatNeedsAnIntermediateCertificate()
    {
        var time = new FakeTimeProvider();
        using var issuing = new TestCertificateAuthority(_authority, "issuing");
        using var added = new TestCertificateAuthority(name: "added");
        issuing.Write("client", days: 9);
        var own = issuing.FilesOf("client");
        var roots = _authority.FilesOf("").Authority!;
        File.AppendAllText(own.Certificate!, "\n" + File.ReadAllText(own.Authority!));
        await using var call = await ConnectionPair.OpenAsync(
            ClusterIdentity.FromCertificates(roots, own.Certificate, own.Key), _authority.Certify(time: time));

        File.AppendAllText(roots, "\n" + File.ReadAllText(added.FilesOf("").Authority!));
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.True(await call.IsOpenAsync());
    }

    [Fact]
    public void Token_UsedAsTheSecret_IsReportedAsAToken()
    {
        var token = AccessToken.Create("shop", ClusterIdentity.FromSecret(Old)).ToString();

        Assert.Contains("set DOOZER_TOKEN", Assert.Throws<FormatException>(() => ClusterIdentity.FromSecret(token)).Message, StringComparison.Ordinal);
        Assert.Contains("DOOZER_SECRET", Assert.Throws<FormatException>(() => AccessToken.Parse(Old)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void TokenFile_Changed_IsPresentedAfterASecond()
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
    public void Tokens_NotValidForAllSecrets_AreReportedBeforeAndAfterRotation()
    {
        var (old, both) = (AccessToken.Create("old", ClusterIdentity.FromSecret(Old)), AccessToken.Create("both", ClusterIdentity.FromSecret($"{Old} {New}")));
        (string, string?)[] tokens = [("old", KnownKeys.Format(old)), ("both", KnownKeys.Format(both)), ("earlier", null)];

        Assert.Empty(Describe(Old));
        Assert.Matches("tokens expire .*: old, earlier;", Assert.Single(Describe($"{Old} {New}")));
        Assert.Matches("no longer work: old;", Assert.Single(Describe(New)));

        IEnumerable<string> Describe(string secrets) => KnownKeys.Describe(ClusterIdentity.FromSecret(secrets).Keys, tokens);
    }

    [Fact]
    public async Task Certificates_Renewed_ReloadAutomatically()
    {
        var time = new FakeTimeProvider();
        var server = _authority.Certify(days: -1, host: "server", time: time);
        var client = _authority.Certify(host: "client");
        Assert.False((await HandshakeResult.OfAsync(client, server)).Succeeded);

        _authority.Write("server", days: 90);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.True((await HandshakeResult.OfAsync(client, server)).Succeeded);
        Assert.InRange(server.Expires!.Value - DateTimeOffset.UtcNow, TimeSpan.FromDays(89), TimeSpan.FromDays(91));
    }

    private bool Trusts(ClusterIdentity client, ClusterIdentity node) =>
        client.ForClient("node").RemoteCertificateValidationCallback!(
            this, node.ForServer().ServerCertificateContext!.TargetCertificate, null, SslPolicyErrors.None);
}
