using StackExchange.Redis;
using Xunit.Abstractions;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Follows the migration guide with its sample, Redis, doozerd and three secured embedded silos.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
[Collection(nameof(RedisFixture))]
public sealed class SampleTests(RedisFixture servers, ITestOutputHelper output) : IDisposable
{
    private const int LargeCarts = 2_500;
    private readonly MigrationSample _sample = new(servers.Address);

    public void Dispose() => _sample.Dispose();

    [Fact]
    public async Task Guide_FollowedThereAndBackWithMistakes_LosesNothing()
    {
        await _sample.StartOldSiloAsync();
        await SendAsync(HttpMethod.Post, "ann/tea", "bob/milk");
        await _sample.StartDoozerdAsync();
        await KillAPassAsync();
        await RehearseMoreThanFitsInMemoryAsync();
        await SendAsync(HttpMethod.Post, "ann/rice");
        await _sample.StopSilosAsync();
        await CopyAsync("in finish", exitCode: 0, $"States in Default: 1 written, 1 unchanged, {LargeCarts} removed");
        await _sample.StopDoozerdAsync();
        await _sample.StartEmbeddedSilosAsync();
        Assert.Equal("[tea, rice], expires", await _sample.Http.GetStringAsync("/carts/ann"));
        await Wait.UntilAsync(async () => await PassesAsync("/livez") && await PassesAsync("/readyz"), "the probes pass");
        Assert.Equal(2, (await _sample.CopyAsync("in")).ExitCode);

        await SendAsync(HttpMethod.Post, "ann/salt");
        await CopyAsync("in finish", exitCode: 1, "runs on the target");
        await CopyAsync("out rehearse overwrite", exitCode: 0, "The rehearsal succeeded");
        await SendAsync(HttpMethod.Delete, "bob");
        await CopyAsync("out finish", exitCode: 1, "still runs on the source");
        await _sample.StopSilosAsync();
        await _sample.StartDoozerdAsync();
        await CopyAsync("out finish", exitCode: 0, "1 removed");
        await CopyAsync("out finish", exitCode: 1, "already completed");
        await _sample.StopDoozerdAsync();
        await _sample.StartOldSiloAsync();

        Assert.Equal("[tea, rice, salt], expires", await _sample.Http.GetStringAsync("/carts/ann"));
        Assert.Equal("[]", await _sample.Http.GetStringAsync("/carts/bob"));
    }

    private async Task<bool> PassesAsync(string probe)
    {
        using var response = await _sample.Http.GetAsync(probe);
        return response.IsSuccessStatusCode;
    }

    private async Task SendAsync(HttpMethod method, params string[] paths)
    {
        foreach (var path in paths)
        {
            using var request = new HttpRequestMessage(method, $"/carts/{path}");
            using var response = await _sample.Http.SendAsync(request);
            response.EnsureSuccessStatusCode();
        }
    }

    private async Task CopyAsync(string command, int exitCode, string expected)
    {
        var result = await _sample.CopyAsync(command);
        output.WriteLine($"copy {command}\n{result.Error}{result.Output}");
        Assert.True(
            result.ExitCode == exitCode && result.Output.Contains(expected, StringComparison.Ordinal),
            $"'copy {command}' exited with {result.ExitCode}");
    }

    /// <summary>Copies 250 MB of states with a heap of 128 MiB, and then deletes them from Redis.</summary>
    private async Task RehearseMoreThanFitsInMemoryAsync()
    {
        var keys = Enumerable.Range(0, LargeCarts).Select(number => (RedisKey)$"carts/state/cart/large{number}/cart").ToArray();
        HashEntry[] state = [new("etag", "1"), new("data", new byte[100_000])];
        foreach (var key in keys)
        {
            await servers.Database.HashSetAsync(key, state);
        }

        _sample.Variables["DOTNET_GCHeapHardLimit"] = "0x8000000";
        await CopyAsync("in rehearse", exitCode: 0, $"States in Default: {LargeCarts} written");
        _sample.Variables.Clear();
        await servers.Database.KeyDeleteAsync(keys);
    }

    /// <summary>Kills a rehearsal that has written its states.</summary>
    private async Task KillAPassAsync()
    {
        var hasWritten = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var pass = _sample.StartCopy("in rehearse", line =>
        {
            if (line.StartsWith("Copying reminders", StringComparison.Ordinal))
            {
                hasWritten.TrySetResult();
            }
        });
        await hasWritten.Task.WaitAsync(TestTimes.Hang);
    }
}
