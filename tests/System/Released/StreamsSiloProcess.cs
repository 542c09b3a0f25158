using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests.Released;

/// <summary>One instance of tests/Support/StreamsSilo, whose events and subscriptions are in a separate cluster.</summary>
internal sealed class StreamsSiloProcess : IDisposable
{
    private readonly HttpClient _client = new() { BaseAddress = new Uri($"http://127.0.0.1:{TestPorts.Take()}") };
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly ChildProcess _process;

    public StreamsSiloProcess(string cluster, string directory)
    {
        string[] arguments = [$"--urls={_client.BaseAddress}", $"--cluster={cluster}", $"--silo-port={TestPorts.Take()}"];
        _process = ChildProcess.Start(
            Programs.StartInfo(Programs.StreamsSilo, arguments, directory), (_, line) => _lines.Enqueue(line), _lines.Enqueue);
    }

    /// <summary>Gets the events as <c>NAMESPACE/KEY/NUMBER</c>, in the order of their first deliveries.</summary>
    public IEnumerable<string> Delivered =>
        _lines.Select(line => line.Split(' ')).Where(words => words is ["delivered", _]).Select(words => words[1]).Distinct();

    public async Task WaitForAsync(string[] events)
    {
        try
        {
            await _process.UntilAsync(() => !events.Except(Delivered).Any(), "the events are delivered");
        }
        catch (TimeoutException)
        {
            var missing = string.Join(' ', events.Except(Delivered));
            Assert.Fail($"These events did not arrive: {missing}\n{string.Join('\n', _lines)}");
        }
    }

    /// <summary>Returns the events of the failed batches, which the silo decodes.</summary>
    public Task<string[]> ListFailedAsync() => GetAsync<string[]>("failed");

    /// <summary>Returns the numbers of the events that the prompt and the held ledger have applied.</summary>
    public Task<long[][]> ListLedgersAsync(string key) => GetAsync<long[][]>($"ledgers/{key}");

    /// <summary>Publishes the event <c>NAMESPACE/KEY/NUMBER</c>.</summary>
    public async Task PublishAsync(string id)
    {
        await WaitUntilListeningAsync();
        using var response = await _client.PostAsync(new Uri($"publish/{id}", UriKind.Relative), content: null);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Returns an account's state from its grain.</summary>
    public Task<Account> GetAccountAsync(string name) => GetAsync<Account>($"accounts/{name}");

    /// <summary>Returns the rows of the accounts' view.</summary>
    public Task<AccountRow[]> ListAccountsAsync() => GetAsync<AccountRow[]>("accounts");

    /// <summary>Replaces an account's state, and returns false if another account has its address.</summary>
    public async Task<bool> TrySaveAccountAsync(string name, Account account)
    {
        await WaitUntilListeningAsync();
        using var response = await _client.PutAsJsonAsync(new Uri($"accounts/{name}", UriKind.Relative), account);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<bool>();
    }

    public void Dispose()
    {
        _process.Dispose();
        _client.Dispose();
    }

    private async Task WaitUntilListeningAsync() => await ListFailedAsync();

    private async Task<T> GetAsync<T>(string route)
        where T : class
    {
        T? result = null;
        await Wait.UntilAsync(async () => (result = await TryGetAsync<T>(route)) is not null, "the silo listens");
        return result!;
    }

    private async Task<T?> TryGetAsync<T>(string route)
        where T : class
    {
        try
        {
            return await _client.GetFromJsonAsync<T>(new Uri(route, UriKind.Relative));
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return null;
        }
    }

    public sealed record Account(string Email, Usage Usage, int Credit, bool IsActive, string? Plan);

    public sealed record Usage(long Visits, bool HasOrdered, string? Referrer);

    public sealed record AccountRow(string Name, Account Account);
}
