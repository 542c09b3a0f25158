using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests;

/// <summary>Uses each feature once and checks its result, so that the nodes run the code behind it.</summary>
internal static class FeatureTour
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private static readonly string[] Routes =
    [
        "", "livez", "metrics", "api/session", "api/tree?path=/tour", "api/find?glob=/tour/**", "api/file?path=/tour/cli",
        "api/filter?text=cart/42",
        "api/raw?path=/tour/cli", "api/history?path=/tour/cli", "api/changes", "api/cluster", "api/locks", "api/series",
    ];

    /// <summary>Reads, writes, watches, transactions, leases, locks and elections.</summary>
    public static async Task UseLibraryAsync(IDoozer doozer, string directory, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(Timeout);
        var (token, file, ephemeral) = (limit.Token, $"{directory}/file", $"{directory}/ephemeral");

        var start = await doozer.NopAsync(token);
        await using var changes = doozer.WatchAsync($"{directory}/**", start.Next, token).GetAsyncEnumerator(token);
        var first = changes.MoveNextAsync();
        var created = await doozer.CreateAsync(file, "one"u8.ToArray(), token);
        Require(await first && changes.Current.Revision == created, "a watch reports the first change");
        Require((await doozer.WaitAsync(file, start.Next, token)).Revision == created, "a wait finds the change");
        Require((await doozer.GetAsync(file, cancellationToken: token))?.Text == "one", "a read returns the value");
        Require((await doozer.StatAsync(file, cancellationToken: token)).Revision == created, "stat returns the revision");
        Require(await doozer.ListAsync(directory, cancellationToken: token) is ["file"], "the directory lists the file");
        Require(await doozer.WalkAsync($"{directory}/*", cancellationToken: token).CountAsync(token) == 1, "a walk finds it");

        await using (var lease = await doozer.TakeLeaseAsync(Timeout, token))
        {
            var result = await doozer.Transaction().Set(ephemeral, "here"u8.ToArray(), lease.Id).CommitAsync(token);
            Require(result.Succeeded, "a transaction commits");
            Require(await doozer.AskLeasesAsync([lease.Id], prolong: true, token) is [not null], "the lease has time left");
        }

        Require(await doozer.GetAsync(ephemeral, cancellationToken: token) is null, "a revoked lease deletes its file");
        var name = directory.Replace('/', '-');
        await using (await doozer.AcquireLockAsync(name, token))
        {
            Require(await doozer.TryAcquireLockAsync(name, TimeSpan.Zero, token) is null, "a lock excludes others");
        }

        await using (await doozer.CampaignAsync(name, "leader"u8.ToArray(), cancellationToken: token))
        {
            Require((await doozer.WatchLeaderAsync(name, cancellationToken: token).FirstAsync(token))?.Text == "leader",
                "an election has its leader");
        }

        await doozer.DeleteAsync(file, created, token);
    }

    /// <summary>The commands that use verbs of their own: status, history, backup and the lists.</summary>
    public static async Task UseCliAsync(string uri, string backup)
    {
        string[][] commands =
        [
            ["put", "/tour/cli", "value"], ["log", "/tour/cli"], ["status"], ["members"], ["lock", "tour", "--", "true"],
            ["locks"], ["lease"], ["jobs"], ["streams"], ["backup", backup],
        ];
        foreach (var command in commands)
        {
            var result = await Programs.RunAsync(Programs.Doozer, command, uri: uri);
            Require(result.ExitCode == 0, $"doozer {command[0]} succeeds: {result.Error}{result.Output}");
        }

        File.Delete(backup);
    }

    /// <summary>The web UI's page, a probe, the metrics, and HTTP reads of what the CLI wrote.</summary>
    public static async Task UseHttpAsync(string address, CancellationToken stop)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}/"), Timeout = Timeout };
        foreach (var route in Routes)
        {
            using var response = await http.GetAsync(route, stop);
            Require(response.IsSuccessStatusCode, $"GET /{route} succeeds: {response.StatusCode}");
        }
    }

    private static void Require(bool holds, string expectation)
    {
        if (!holds)
        {
            throw new DrillFailure($"expected that {expectation}");
        }
    }
}
