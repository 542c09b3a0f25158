namespace Doozer.Demo;

/// <summary>One process of the sample shop, and a client for its HTTP routes.</summary>
internal sealed class ShopInstance : IDisposable
{
    private readonly HttpClient _http;

    public ShopInstance(int number, int port, string cluster, string directory)
    {
        Name = $"Shop {number}";
        Address = new Uri($"http://127.0.0.1:{port}");
        Process = new ChildProcess(
            BuildOutput.Shop, directory,
            [$"--urls={Address}", $"--cluster={cluster}", "--Logging:LogLevel:Microsoft=Warning"]);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = Address };
    }

    public string Name { get; }

    public Uri Address { get; }

    public ChildProcess Process { get; }

    /// <summary>Gets whether this process runs the leader-elected service, which logs when it starts.</summary>
    public bool IsElected => Process.IsStarted && Process.HasLogged("Sold out:");

    public async Task StartAsync(CancellationToken stop)
    {
        Process.Start();
        await Poll.UntilAsync($"{Name} to become healthy", IsHealthyAsync, stop);

        async Task<bool> IsHealthyAsync()
        {
            Process.ThrowIfExited();
            return await GetAsync("health", stop) == "Healthy";
        }
    }

    public Task<string> GetAsync(string path, CancellationToken stop) =>
        _http.GetStringAsync(new Uri(path, UriKind.Relative), stop);

    public async Task<string> PostAsync(string path, CancellationToken stop)
    {
        using var response = await _http.PostAsync(new Uri(path, UriKind.Relative), content: null, stop);
        return (await response.Content.ReadAsStringAsync(stop)).Trim('"');
    }

    public void Dispose()
    {
        Process.Dispose();
        _http.Dispose();
    }
}
