using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo.Tests;

/// <summary>Tests doozerd's command-line handling in process.</summary>
public sealed class CommandLineTests
{
    [Theory]
    [InlineData("needs a port from 1 to 65535", "-l", "nonsense:99999")]
    [InlineData("is not an address", "-l", "not a host:8046")]
    [InlineData("means all addresses", "-l", "0.0.0.0:8046")]
    [InlineData("-l, which is 8046", "-l", "0.0.0.0:8046", "--advertise", "db1:9046")]
    [InlineData("--advertise: '0.0.0.0:8046' means all addresses", "--advertise", "0.0.0.0")]
    [InlineData("beyond 65535", "-l", "127.0.0.1:60000")]
    [InlineData("cannot be resolved", "-l", "no-such-host.invalid:8046")]
    [InlineData("is not an address", "-a", "db1/data")]
    [InlineData("beyond 65535", "-a", "127.0.0.1:60000")]
    [InlineData("is this node's own address", "-a", "127.0.0.1:8046")]
    [InlineData("with -b give only other nodes", "-a", "127.0.0.1:8046,db2", "-b", "doozer:?ca=db3")]
    [InlineData("is not a number from 1", "--history", "-5")]
    [InlineData("is not a number of seconds", "-pulse", "soon")]
    [InlineData("milliseconds from 100 to 2000", "--election-timeout", "1")]
    [InlineData("is not a number of milliseconds", "--election-timeout", "3s")]
    [InlineData("is not a number of seconds", "--pulse=-1s")]
    [InlineData("--tlscert and --tlskey must be set together", "-tlscert", "only.pem")]
    [InlineData("--secret-file cannot be read", "--secret-file", "/no/such/file")]
    [InlineData("doozer:?", "-b", "127.0.0.1:8046")]
    [InlineData("has no address", "-b", "doozer:?cn=east")]
    [InlineData("is not an address", "-w", "no host at all")]
    [InlineData("cannot be resolved", "-w", "no-such-host.invalid:8000")]
    [InlineData("the list lacks 'default'", "--stores", "state")]
    [InlineData("every store needs a name", "--stores", "default,a/b")]
    public void Read_Mistake_ReportsItInOneLine(string expected, params string[] arguments)
    {
        var message = Assert.Throws<SettingsException>(() => Read(arguments)).Message;

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    [Theory]
    [InlineData("--insecure: write true or false, not 'treu'.", "--insecure", "treu")]
    [InlineData("--web-remote: write true or false, not 'on'.", "--web-remote=on")]
    [InlineData(null, "--insecure", "true", "treu")]
    public void Switch_WordThatIsNeitherTrueNorFalse_ListsValidValues(string? expected, params string[] arguments)
    {
        var command = SiloCommandLine.Create();

        Assert.Equal(expected, SiloCommand.DescribeSwitch(command, command.Parse(arguments), arguments));
    }

    [Fact]
    public void Read_Stores_ListsEachOnceWithTheDefaultFirst()
    {
        var options = new DoozerOptions();

        Read("--stores", "state, default", "--stores", "jobs,state").Apply(options);

        Assert.Equal(["default", "state", "jobs"], options.Stores);
    }

    [Fact]
    public void Read_ElectionTimeout_ScalesTheDefaultIntervals()
    {
        var options = new DoozerOptions();

        Read("--election-timeout", "1000").Apply(options);

        Assert.Equal((250, 1000, 2000), (options.Times.HeartbeatMs, options.Times.ElectionMinMs, options.Times.ElectionMaxMs));
        Assert.Equal(Read().Times, Read("--election-timeout", "300").Times);
    }

    [Theory]
    [InlineData("--election-timeout", "1500", "1.5s")]
    [InlineData("--timeout", "90", "1m30s")]
    [InlineData("--pulse", "0.5", "500ms")]
    public void Read_DurationWithUnits_EqualsThePlainNumber(string option, string plain, string withUnits)
    {
        var expected = Read(option, plain);
        var actual = Read(option, withUnits);

        Assert.Equal((expected.Times, expected.VoterTimeout, expected.Pulse), (actual.Times, actual.VoterTimeout, actual.Pulse));
    }

    [Fact]
    public void Read_RepeatedAttach_IsTakenOnceAndKeepsItsNames()
    {
        var settings = Read("-a", "db1, 127.0.0.1:8046", "-a", "db2:9000", "-a", "db1:8046", "-a", "db2:9000");

        Assert.Equal(["db1:23046", "127.0.0.1:23046", "db2:24000"], settings.Attach.Select(address => address.ToString()));
    }

    [Fact]
    public void Read_SecretGivenInTwoWays_NamesThemAsTheyWereGiven()
    {
        var outside = TestSettings.Of(("DOOZER_SECRET", "0123456789abcdefghijklmnopqrstuvwxyz"));

        var message = Assert.Throws<SettingsException>(() => Read(outside, "--secret-file", "/etc/doozer/secret")).Message;

        Assert.Contains("DOOZER_SECRET ", message, StringComparison.Ordinal);
        Assert.Contains("--secret-file", message, StringComparison.Ordinal);
        Assert.DoesNotContain("DOOZER_SECRET_FILE", message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Kubernetes gives every container the addresses of services, in variables prefixed with the service names.
    /// </summary>
    [Fact]
    public void Read_PortOfAKubernetesService_IsIgnoredAndLogged()
    {
        var settings = Read(TestSettings.Of(("DOOZER_GATEWAY_PORT", "tcp://10.96.0.12:28046"), ("DOOZER_SILO_PORT", "18000")));

        Assert.Equal((28_046, 18_000), (settings.GatewayPort, settings.SiloPort));
        Assert.Contains("DOOZER_GATEWAY_PORT=tcp://10.96.0.12:28046 is ignored", Assert.Single(settings.Notices), StringComparison.Ordinal);
    }

    [Fact]
    public void Advertise_WithWildcardListenAddress_IsPublishedToPeers()
    {
        var settings = Read("-l", "0.0.0.0:9000", "--advertise", "127.0.0.1", "-a", "127.0.0.1:9000,db2:9000", "--insecure");

        Assert.Equal(("0.0.0.0:9000", "127.0.0.1:9000", "127.0.0.1", "127.0.0.1:24000"), ($"{settings.Listen}", $"{settings.Name}", $"{settings.Address}", settings.RegisterAddress));
    }

    /// <summary>
    /// The node validates its certificate as its peers will. An expired one can be replaced at run time, so it is only reported.
    /// </summary>
    [Fact]
    public void Certificate_ThatPeersWouldReject_FailsStartupWithTheReason()
    {
        using var authority = new TestCertificateAuthority();
        using var issuing = new TestCertificateAuthority(authority, "issuing");
        issuing.Write("db1", days: 9);
        issuing.Write("db2", days: 9);
        var (root, own, other) = (authority.FilesOf("").Authority, issuing.FilesOf("db1"), issuing.FilesOf("db2"));

        Assert.Matches("'CN=issuing' issued 'db1'.* --tlsca .*'CN=authority'", Refuse(own with { Authority = root }));
        Assert.Matches("'issuing' in --tlsca .*not a root CA", Refuse(own));
        Assert.Matches("--tlskey .*not the key .*--tlscert", Refuse(own with { Key = other.Key }));

        authority.Write("late", days: -1);
        var late = Read(Options(authority.FilesOf("late")));
        Assert.Contains(
            "the certificate of 127.0.0.1:8046 expired on ",
            Assert.Single(Orleans.Doozer.Server.SecurityWarnings.Of(late, TimeProvider.System)), StringComparison.Ordinal);

        static string Refuse(IdentitySettings files) => Assert.Throws<SettingsException>(() => Read(Options(files))).Message;

        static string[] Options(IdentitySettings files) => ["-l", "127.0.0.1", "--tlsca", files.Authority!, "--tlscert", files.Certificate!, "--tlskey", files.Key!];
    }

    /// <summary>Debian maps the machine's host name to 127.0.1.1.</summary>
    [Theory]
    [InlineData("db1", "127.0.1.1", true)]
    [InlineData("db1", "10.0.0.1", false)]
    [InlineData("localhost", "127.0.0.1", false)]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    public void Listen_NameUnreachableForPeers_IsReported(string host, string address, bool isTold) =>
        Assert.Equal(isTold, AddressCommandLine.DescribeLoopback(new(host, 8046), IPAddress.Parse(address)) is not null);

    [Fact]
    public async Task Port_OfAnOutgoingConnection_IsWaitedForButNotThatOfAServer()
    {
        using var passing = new Socket(SocketType.Stream, ProtocolType.Tcp);
        passing.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var endpoint = new IPEndPoint(IPAddress.Loopback, ((IPEndPoint)passing.LocalEndPoint!).Port);

        var waiting = FreePorts.RequireAsync(endpoint, "-l", new InstantTimeProvider(), default);
        passing.Dispose();
        await waiting;

        using var server = new TcpListener(endpoint);
        server.Start();
        Assert.Contains("is in use; stop the process", (await Assert.ThrowsAsync<SettingsException>(() => FreePorts.RequireAsync(endpoint, "-l", new InstantTimeProvider(), default))).Message, StringComparison.Ordinal);
    }

    /// <summary>A monitor polls the node's health every second.</summary>
    [Fact]
    public void Log_OfANode_OmitsIndividualRequests()
    {
        using var loggers = LoggerFactory.Create(logging => NodeLogging.Add(logging, new ConfigurationManager()));

        Assert.False(loggers.CreateLogger("Microsoft.Extensions.Diagnostics.HealthChecks.DefaultHealthCheckService").IsEnabled(LogLevel.Error));
        Assert.False(loggers.CreateLogger("Microsoft.AspNetCore.Antiforgery.DefaultAntiforgery").IsEnabled(LogLevel.Error));
        Assert.True(loggers.CreateLogger("Orleans.Doozer.Runtime").IsEnabled(LogLevel.Information));
    }

    [Fact]
    public async Task Read_NameResolvesLater_WaitsAndLogsOnce()
    {
        var said = new List<string>();
        var tries = 0;

        var settings = await TransientSettings.ReadAsync(() => Read("-l", ++tries < 4 ? "no-such-host.invalid" : "127.0.0.1:9000"), said.Add, new FrozenTimeProvider(), default);

        Assert.Equal(9_000, settings.Listen!.Port);
        Assert.Matches(@"waiting: -l: .*'no-such-host\.invalid' cannot be resolved", Assert.Single(said));
    }

    [Fact]
    public void Configuration_BesideAnApplication_TakesOnlyItsOwnSections()
    {
        var directory = Directory.CreateTempSubdirectory("doozer-settings-").FullName;
        File.WriteAllText(Path.Combine(directory, "appsettings.json"), """
            {
              "Orleans": { "ClusterId": "shop", "Clustering": { "ProviderType": "Redis" } },
              "Listen": "10.0.0.1:80", "Data": "shop.db",
              "Logging": { "LogLevel": { "Orleans.Doozer": "Debug" } },
              "Doozer": { "Listen": "127.0.0.1:9000", "Attach": "db1,db2" }
            }
            """);

        var logging = SiloConfiguration.AddLogging(new ConfigurationBuilder(), directory).Build();
        var settings = Read(TestSettings.In(directory));

        Directory.Delete(directory, recursive: true);
        Assert.Equal(["Logging"], logging.GetChildren().Select(section => section.Key));
        Assert.Equal("Debug", logging["Logging:LogLevel:Orleans.Doozer"]);
        Assert.Equal(("127.0.0.1:9000", 2, "doozerd-9000"), ($"{settings.Name}", settings.Attach.Count, settings.DataDirectory));
        Assert.Empty(settings.Warnings);
    }

    [Fact]
    public async Task WebUi_ExplicitAddressIsUnavailable_IsRefused()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        Assert.Matches(
            $"^-w: .*{taken.LocalEndpoint} is in use.*another address.* -w false", await RefusalAsync($"{taken.LocalEndpoint}"));
        Assert.Contains("cannot listen on", await RefusalAsync("192.0.2.1:8000"), StringComparison.Ordinal);

        static async Task<string> RefusalAsync(string address) =>
            (await Assert.ThrowsAsync<SettingsException>(() => StartAsync(Read("-w", address)))).Message;
    }

    [Fact]
    public async Task WebUi_DefaultAddressIsInUse_LogsAndContinues()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var settings = Read("-w", $"{taken.LocalEndpoint}");

        await using var web = await StartAsync(settings with { Web = settings.Web! with { IsDefault = true } });

        Assert.Matches($"^no web UI: .*{taken.LocalEndpoint} is in use", web.Notice);
    }

    private static SiloSettings Read(params string[] arguments) => Read(TestSettings.Of(), arguments);

    private static SiloSettings Read(ExternalSettings outside, params string[] arguments)
    {
        var parsed = SiloCommandLine.Create().Parse(arguments);
        Assert.Empty(parsed.Errors);
        return SiloCommandLine.Read(parsed, outside);
    }

    private static async Task<WebUi> StartAsync(SiloSettings settings)
    {
        using var node = new ViewerNode();
        return (await SiloProcess.OpenWebUiAsync(settings, node))!;
    }

    /// <summary>Completes every delay immediately.</summary>
    private class InstantTimeProvider : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }

    /// <summary>Also measures no time, however long a name lookup takes.</summary>
    private sealed class FrozenTimeProvider : InstantTimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}
