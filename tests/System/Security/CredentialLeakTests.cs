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
    private const string TokenSecret = "T0kenT0ken0123456789abcdefghijkl";
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(100);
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
        ["doozer"] = async attempt =>
        {
            using var output = new MemoryStream();
            var console = new global::Doozer.Cli.CliConsole(Stream.Null, output, output) { Variable = attempt.ReadVariable };
            var exitCode = await global::Doozer.Cli.Program.RunAsync(["-a", attempt.Uri, "-t", "100ms", "rev"], console, default);
            if (exitCode != 0)
            {
                throw new IOException(System.Text.Encoding.UTF8.GetString(output.ToArray()));
            }
        },
    };

    public static TheoryData<string> Names => [.. EntryPoints.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public Task EntryPoint_FailsWithCredentials_ReportsNoneOfThem(string name) => Task.WhenAll(Inputs.Select(async input =>
    {
        using var attempt = new Attempt(input.Uri, input.Identity);

        var failure = await Record.ExceptionAsync(() => EntryPoints[name](attempt)).WaitAsync(TestTimes.Hang);

        Assert.NotNull(failure);
        Assert.All(attempt.Messages.Append($"{failure}"), RequireNoCredential);
    }));

    [Fact]
    public void IdentitySettings_Formatted_MasksTheCredentials() =>
        RequireNoCredential($"{new IdentitySettings { Secret = Secret, Token = Token }}");

    private static void RequireNoCredential(string message) => Assert.DoesNotMatch($"{Password}|{Secret}|{TokenSecret}", message);

    private static Task OnThreadAsync(Action blocking) =>
        Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>One use of an entry point, and everything that it reports.</summary>
    private sealed class Attempt(string uri, IdentitySettings identity) : ILoggerFactory, ILogger
    {
        public string Uri => uri;

        public IdentitySettings Identity => identity;

        public ConcurrentQueue<string> Messages { get; } = [];

        public void Record(string message) => Messages.Enqueue(message);

        public void Configure(DoozerClientOptions options)
        {
            options.Identity = identity;
            options.RequestTimeout = Timeout;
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
