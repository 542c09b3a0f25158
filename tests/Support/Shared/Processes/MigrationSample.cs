using System.Net;
using System.Security.Cryptography;

namespace Orleans.Doozer.Testing;

/// <summary>Runs the processes of the migration guide: the sample's silos, its copy, and doozerd.</summary>
/// <param name="redis">The address of the sample's Redis.</param>
internal sealed class MigrationSample(string redis) : IDisposable
{
    private const int Silos = 3;
    private const int CopySeconds = 600;

    private readonly string _home = Directory.CreateTempSubdirectory("doozer-migration-").FullName;
    private readonly string _secret = RandomNumberGenerator.GetHexString(64, lowercase: true);
    private readonly string[] _peers =
        [.. TestPorts.Take(Silos, 5_000, 10_000, 15_000, 20_000).Select(port => $"127.0.0.1:{port}")];
    private readonly int[] _web = TestPorts.Take(Silos);
    private readonly int[] _oldPorts = TestPorts.Take(2);
    private readonly List<ChildProcess> _silos = [];
    private readonly List<ChildProcess> _servers = [];

    /// <summary>Gets a client of the first silo's HTTP port.</summary>
    public HttpClient Http => field ??= new() { BaseAddress = new($"http://127.0.0.1:{_web[0]}") };

    public string Uri => "doozer:?" + string.Join('&', _peers.Select(peer => $"ca={peer}"));

    /// <summary>Gets further variables of all processes.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>Gets the executable of doozerd.</summary>
    public string Doozerd { get; init; } = Programs.Doozerd;

    private static string ContentRoot => Path.GetDirectoryName(Programs.MigrationSample)!;

    /// <summary>Starts one silo on Redis, and waits until it serves.</summary>
    public Task StartOldSiloAsync()
    {
        string[] endpoints =
        [
            "--Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1", $"--Orleans:Endpoints:SiloPort={_oldPorts[0]}",
            $"--Orleans:Endpoints:GatewayPort={_oldPorts[1]}",
        ];
        _silos.Add(Start("old", 0, Programs.MigrationSample, [$"--urls=http://127.0.0.1:{_web[0]}", .. endpoints]));
        return WaitForCartsAsync();
    }

    /// <summary>Starts the storage silos, and waits until the first one serves.</summary>
    public Task StartEmbeddedSilosAsync()
    {
        for (var silo = 0; silo < Silos; silo++)
        {
            string[] arguments = [$"--urls=http://127.0.0.1:{_web[silo]}", "--UseDoozer=true"];
            _silos.Add(Start("silo", silo, Programs.MigrationSample, arguments));
        }

        return WaitForCartsAsync();
    }

    /// <summary>Starts doozerd on the directory of each storage silo, and waits until all serve.</summary>
    public async Task StartDoozerdAsync()
    {
        for (var silo = 0; silo < Silos; silo++)
        {
            File.Delete(LogOf("doozerd", silo));
            _servers.Add(Start("doozerd", silo, Doozerd, ["--settings", Path.Combine(ContentRoot, "appsettings.json")]));
        }

        await Wait.UntilAsync(() => Task.FromResult(Enumerable.Range(0, Silos).All(Serves)), "each doozerd serves");

        bool Serves(int silo)
        {
            RequireRunning(_servers);
            var log = LogOf("doozerd", silo);
            return File.Exists(log) && File.ReadAllText(log).Contains("serves on", StringComparison.Ordinal);
        }
    }

    public Task StopSilosAsync() => StopAsync(_silos);

    public Task StopDoozerdAsync() => StopAsync(_servers);

    /// <summary>Runs the sample's copy with arguments such as "in finish".</summary>
    public Task<ProgramResult> CopyAsync(string command) => Programs.RunAsync(
        Programs.MigrationSample, ["copy", .. command.Split(' ')], uri: Uri, environment: VariablesOf(0), seconds: CopySeconds);

    /// <summary>Starts the sample's copy, and passes on each line of its progress.</summary>
    public ChildProcess StartCopy(string command, Action<string> progress) => ChildProcess.Start(
        Programs.StartInfo(Programs.MigrationSample, ["copy", .. command.Split(' ')], ContentRoot, Uri, VariablesOf(0)),
        error: progress);

    public void Dispose()
    {
        _silos.Concat(_servers).ToList().ForEach(process => process.Dispose());
        Http.Dispose();
        Directory.Delete(_home, recursive: true);
    }

    private static async Task StopAsync(List<ChildProcess> processes)
    {
        await Task.WhenAll(processes.Select(process => process.StopAsync())).WaitAsync(TestTimes.Hang);
        processes.ForEach(process => process.Dispose());
        processes.Clear();
    }

    private static void RequireRunning(List<ChildProcess> processes)
    {
        if (processes.Find(process => process.HasExited) is { } exited)
        {
            throw new InvalidOperationException($"{exited.Name} has exited:\n{exited.LogTail()}");
        }
    }

    private string LogOf(string role, int silo) => Path.Combine(_home, $"{role}{silo}.log");

    private Dictionary<string, string> VariablesOf(int silo) => new(Variables)
    {
        ["ASPNETCORE_CONTENTROOT"] = ContentRoot,
        ["ConnectionStrings__redis"] = redis,
        ["DOOZER_SECRET"] = _secret,
        ["Orleans__Doozer__Peers"] = string.Join(',', _peers),
        ["Orleans__Doozer__Address"] = _peers[silo],
        ["Orleans__Doozer__DataDirectory"] = Path.Combine(_home, $"{silo}"),
        ["Orleans__Doozer__Temporary"] = "true",
    };

    private ChildProcess Start(string role, int silo, string program, string[] arguments) => ChildProcess.StartWithLog(
        $"{role}{silo}", Programs.StartInfo(program, arguments, _home, environment: VariablesOf(silo)));

    private Task<TimeSpan> WaitForCartsAsync() => Wait.UntilAsync(
        async () =>
        {
            RequireRunning(_silos);
            try
            {
                using var response = await Http.GetAsync("/carts/probe");
                return response.StatusCode == HttpStatusCode.OK;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        },
        "the application reads a cart");
}
