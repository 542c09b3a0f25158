using System.Collections.Concurrent;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Security;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Security;

/// <summary>Makes each entry point fail with credentials, and searches its logs, exceptions and health reports.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CredentialLeakTests
{
    private const string Password = "hunter2";
    private const string Secret = "S3cretS3cret0123456789abcdefghij";
    private const string Base64Secret = "/hunter2+0123456789abcdefghij+0123456789abc=";
    private const string TokenSecret = "T0kenT0ken0123456789abcdefghijkl";
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RejectionTimeout = TimeSpan.FromSeconds(2);
    private static readonly string Token = $"team:{TokenSecret}:{new string('k', 43)}";

    // Nothing listens on these ports.
    private static readonly string Node = $"doozer:?ca=127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";
    private static readonly string Valid = $"{Node}&sk={Password}";

    private static readonly (string Uri, IdentitySettings Identity)[] Inputs =
    [
        (Valid, new() { Secret = Secret }),
        (Valid, new() { Token = Token }),
        (Valid, new() { Secret = Secret, Token = Token }),
        (Valid, new() { Token = Secret }),
        (Valid, new() { SecretFile = Secret }),
        (Valid, new() { SecretFile = Base64Secret }),
        (Valid, new() { SecretFile = $"ab{Base64Secret}" }),
        (Node.Replace("ca=", $"ca=user:{Password}@", StringComparison.Ordinal), new()),
        (Valid, new() { TokenFile = Token }),
        ($"{Node};sk={Password}", new()),
        ($"{Node}&cn=shop;sk={Password}", new() { Token = Token }),
        ($"doozer://?sk={Password}", new()),
        (Token, new()),
    ];

    private static readonly Dictionary<string, Func<Attempt, Task>> EntryPoints = new()
    {
        ["Connect"] = async attempt =>
        {
            var options = new DoozerClientOptions();
            attempt.Configure(options);
            await using var client = DoozerClient.Connect(attempt.Uri, options, attempt);
            await client.RevisionAsync();
        },
        ["AddDoozerClient"] = attempt => attempt.HostAsync(
            host => host.Services.AddDoozerClient(attempt.Uri).AddDoozerEndpoints()
                .AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask)
                .AddHealthChecks().AddDoozer().AddDoozerJobs(),
            async services =>
            {
                var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
                attempt.Record(string.Join('\n', report.Entries.Values.Select(entry => entry.Description)));
                await services.GetRequiredService<IDoozer>().RevisionAsync();
            }),
        ["AddKeyedDoozerClient"] = attempt => attempt.HostAsync(
            host => host.Services.AddKeyedDoozerClient("other", attempt.Uri),
            services => services.GetRequiredKeyedService<IDoozer>("other").RevisionAsync()),
        ["Configuration"] = attempt => OnThreadAsync(() =>
        {
            attempt.LoadSettings(isOptional: true);
            attempt.LoadSettings(isOptional: false);
        }),
        ["PersistKeysToDoozer"] = attempt => attempt.HostAsync(
            host => host.Services.AddDoozerClient(attempt.Uri).AddDataProtection().PersistKeysToDoozer("shop"),
            services => OnThreadAsync(() => services.GetDataProtector("test").Protect("text"))),
        ["AddDoozerMembership"] = attempt => attempt.HostAsync(
            host => host.Services.AddDoozerMembership(attempt.Uri),
            services => services.GetRequiredService<Messaging.IGatewayListProvider>().GetGateways()),
        ["UseDoozer"] = attempt => attempt.HostAsync(
            host => host.UseOrleans(silo => silo.UseDoozer(attempt.Uri)),
            services => services.GetRequiredKeyedService<IGrainStorage>("PubSubStore")
                .ReadStateAsync("cart", GrainId.Parse("cart/1"), new GrainState<int>())),
        ["UseDoozerClustering"] = attempt => attempt.HostAsync(
            host => host.UseOrleansClient(client => client.UseDoozerClustering(attempt.Uri, identity: attempt.Identity.Open())),
            async services =>
            {
                using var stop = new CancellationTokenSource(Timeout);
                await services.GetRequiredService<IHost>().StartAsync(stop.Token);
            }),
        ["UseDoozerClustering with registers"] = attempt => attempt.HostAsync(
            host => host.UseOrleansClient(client => client.UseDoozerClustering([attempt.Uri]))),
        ["UseEmbeddedDoozer"] = attempt => attempt.HostAsync(host =>
        {
            host.Configuration["Orleans:Doozer:Peers"] = attempt.Uri;
            host.Configuration["Orleans:Doozer:Secret"] = Secret;
            host.UseOrleans(silo => silo.UseEmbeddedDoozer());
        }),
        ["Orleans:Clustering:Attach"] = attempt => attempt.ConfigureClusteringAsync("Attach"),
        ["Orleans:Clustering:ConnectionName"] = attempt => attempt.ConfigureClusteringAsync("ConnectionName"),
        ["RegisterNodeOptions"] = attempt => throw new FormatException(
            string.Join('\n', new Orleans.Doozer.Clustering.RegisterNodeOptions { Attach = { attempt.Uri } }.Mistakes())),
        ["doozer"] = async attempt =>
        {
            using var output = new MemoryStream();
            var console = new global::Doozer.Cli.CliConsole(Stream.Null, output, output) { Variable = attempt.ReadVariable };
            string[] arguments = ["-a", attempt.Uri, "-t", $"{attempt.RequestTimeout.TotalMilliseconds}ms", "rev"];
            var exitCode = await global::Doozer.Cli.Program.RunAsync(arguments, console, default);
            if (exitCode != 0)
            {
                throw new IOException(System.Text.Encoding.UTF8.GetString(output.ToArray()));
            }
        },
    };

    public static TheoryData<string> Names => [.. EntryPoints.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public Task EntryPoint_FailsWithCredentials_ReportsNoneOfThem(string name) =>
        Task.WhenAll(Inputs.Select(input => FailAsync(name, input.Uri, input.Identity, Timeout)));

    [Fact]
    public void IdentitySettings_Formatted_MasksTheCredentials() =>
        Assert.All(Inputs, input => RequireNoCredential($"{input.Identity}"));

    [Theory]
    [InlineData("DOOZER_SECRET_FILE", Base64Secret)]
    [InlineData("DOOZER_ATTACH", $"doozer:?ca=127.0.0.1:0&sk={Password}")]
    [InlineData("DOOZER_BOOT_URI", $"doozer:?ca=127.0.0.1:0;sk={Password}")]
    public async Task Doozerd_CredentialIsMisplaced_DoesNotPrintIt(string variable, string value)
    {
        string[] arguments = ["-l", $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}", "-w", "false", "--memory"];
        var environment = new Dictionary<string, string> { [variable] = value, ["DOOZER_RWSECRET"] = Password };

        var result = await Programs.RunAsync(Programs.Doozerd, arguments, environment: environment);

        Assert.Equal(1, result.ExitCode);
        RequireNoCredential(result.Output + result.Error);
    }

    [Fact]
    public async Task Node_RejectsTheCredentials_NeitherSideReportsThem()
    {
        var port = TestPorts.TakeForDoozerd(1)[0];
        await using var node = new DoozerdProcess("127.0.0.1", port, ["-l", $"127.0.0.1:{port}", "-w", "false", "--memory"]);
        node.Environment["DOOZER_SECRET"] = $"{Secret}Right";
        node.Environment["DOOZER_RWSECRET"] = $"{Password}Right";
        await node.StartAsync();
        var uri = $"{node.Uri}&sk={Password}";
        string[] names = ["Connect", "AddDoozerClient", "AddDoozerMembership", "doozer"];

        var denied = await Programs.RunAsync(Programs.Doozer, ["get", "/a"], uri: uri, environment: node.Environment
            .Where(variable => variable.Key == "DOOZER_SECRET").ToDictionary());
        await Task.WhenAll(names.SelectMany(name => new[]
        {
            FailAsync(name, uri, new() { Secret = Secret }, RejectionTimeout),
            FailAsync(name, uri, new() { Token = Token }, RejectionTimeout),
        }));

        Assert.Contains("rejects the secret in the URI", denied.Error, StringComparison.Ordinal);
        RequireNoCredential(denied.Error + node.Log);
    }

    private static async Task FailAsync(string name, string uri, IdentitySettings identity, TimeSpan timeout)
    {
        using var attempt = new Attempt(uri, identity, timeout);

        var failure = await Record.ExceptionAsync(() => EntryPoints[name](attempt)).WaitAsync(TestTimes.Hang);

        Assert.NotNull(failure);
        Assert.All(attempt.Messages.Append($"{failure}"), RequireNoCredential);
    }

    private static void RequireNoCredential(string message) => Assert.DoesNotMatch($"{Password}|{Secret}|{TokenSecret}", message);

    private static Task OnThreadAsync(Action blocking) =>
        Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>One use of an entry point, and everything that it reports.</summary>
    private sealed class Attempt(string uri, IdentitySettings identity, TimeSpan timeout) : ILoggerFactory, ILogger
    {
        public string Uri => uri;

        public IdentitySettings Identity => identity;

        public TimeSpan RequestTimeout => timeout;

        public ConcurrentQueue<string> Messages { get; } = [];

        public void Record(string message) => Messages.Enqueue(message);

        public void Configure(DoozerClientOptions options)
        {
            options.Identity = identity;
            options.RequestTimeout = timeout;
        }

        public string? ReadVariable(string name) => name switch
        {
            "DOOZER_SECRET" => identity.Secret,
            "DOOZER_SECRET_FILE" => identity.SecretFile,
            "DOOZER_TOKEN" => identity.Token,
            "DOOZER_TOKEN_FILE" => identity.TokenFile,
            _ => null,
        };

        public void LoadSettings(bool isOptional)
        {
            using var settings = new ConfigurationManager();
            settings.AddDoozer(uri, "/config", source =>
            {
                source.Optional = isOptional;
                source.Timeout = Timeout;
                source.Report = Record;
            });
        }

        public Task ConfigureClusteringAsync(string key) => HostAsync(host =>
        {
            host.Configuration["Orleans:Clustering:ProviderType"] = "Doozer";
            host.Configuration[$"Orleans:Clustering:{key}"] = uri;
            host.UseOrleans();
        });

        public async Task HostAsync(Action<HostApplicationBuilder> register, Func<IServiceProvider, Task>? use = null)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddSingleton<ILoggerFactory>(this).ConfigureAll<DoozerClientOptions>(Configure);
            register(builder);

            // The container quotes its registrations when their validation fails.
            Record(string.Join('\n', builder.Services));
            var host = builder.Build();
            await using var closing = (IAsyncDisposable)host;
            await (use?.Invoke(host.Services) ?? Task.CompletedTask);
        }

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Record($"{formatter(state, exception)} {exception}");

        public void Dispose()
        {
            // The messages stay readable.
        }
    }
}
