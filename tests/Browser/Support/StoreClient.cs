using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A second client that changes files over Doozer's TCP protocol. The page must show its changes.</summary>
internal sealed class StoreClient : IDisposable
{
    private const long Clobber = -1;
    private readonly WireConnection _connection;

    private StoreClient(WireConnection connection) => _connection = connection;

    public static async Task<StoreClient> OpenAsync(int port, string? secret)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        var client = new StoreClient(await WireConnection.OpenAsync(new ServerAddress("127.0.0.1", port), timeout.Token));
        if (secret is not null)
        {
            await client.CallAsync(new Request { Verb = DoozerVerb.Access, Value = ByteString.CopyFromUtf8(secret) });
        }

        return client;
    }

    /// <summary>Writes a file unconditionally.</summary>
    /// <returns>The revision of the change.</returns>
    public Task<long> SetAsync(string path, string value, string author = "") => SetAsync(path, ByteString.CopyFromUtf8(value), author);

    /// <inheritdoc cref="SetAsync(string, string, string)"/>
    public async Task<long> SetAsync(string path, ByteString value, string author = "") =>
        (await CallAsync(new Request { Verb = DoozerVerb.Set, Path = path, Value = value, Rev = Clobber, Author = author })).Rev;

    public Task DeleteAsync(string path, string author = "") =>
        CallAsync(new Request { Verb = DoozerVerb.Delete, Path = path, Rev = Clobber, Author = author });

    public async Task<string> GetAsync(string path) => (await GetBytesAsync(path)).ToStringUtf8();

    public async Task<ByteString> GetBytesAsync(string path) =>
        (await CallAsync(new Request { Verb = DoozerVerb.Get, Path = path })).Value;

    /// <summary>Counts the voters that the node knows, which is zero before it has joined.</summary>
    public async Task<int> CountVotersAsync() =>
        StatusReport.Parser.ParseFrom((await CallAsync(new Request { Verb = DoozerVerb.Status })).Value).Voters.Count;

    /// <summary>Writes many files with bounded concurrency.</summary>
    public async Task SetManyAsync(int count, int atOnce, Func<int, (string Path, string Value)> file)
    {
        var next = -1;
        await Task.WhenAll(Enumerable.Range(0, atOnce).Select(async _ =>
        {
            while (Interlocked.Increment(ref next) is var number && number < count)
            {
                var (path, value) = file(number);
                await SetAsync(path, value);
            }
        }));
    }

    public void Dispose() => _connection.Dispose();

    private async Task<Response> CallAsync(Request request)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        var response = await _connection.CallAsync(request, timeout.Token);
        return response.HasErrCode
            ? throw new InvalidOperationException($"{request.Path}: error {response.ErrCode} {response.ErrDetail}")
            : response;
    }
}
