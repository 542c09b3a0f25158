namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Writes numbered files from the client's pod, and checks that every node has the acknowledged ones.</summary>
internal sealed class WriteLoad(KubernetesCluster cluster)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private readonly List<string> _acknowledged = [];
    private int _attempts;

    /// <summary>Writes until a step has completed, and returns the errors of the writes that failed.</summary>
    public async Task<List<string>> DuringAsync(Task step)
    {
        var errors = new List<string>();
        using var timer = new PeriodicTimer(Interval);
        do
        {
            var name = $"{++_attempts}";
            var result = await cluster.RunClientAsync(Programs.Doozer, "put", $"/load/{name}", "x");
            if (result.ExitCode == 0)
            {
                _acknowledged.Add(name);
            }
            else
            {
                errors.Add(result.Error);
            }
        }
        while (!step.IsCompleted && await timer.WaitForNextTickAsync(cluster.Stop));

        await step;
        cluster.Log($"{_acknowledged.Count} of {_attempts} writes were acknowledged");
        await RequireAllAsync();
        return errors;
    }

    public async Task RequireAllAsync()
    {
        foreach (var uri in Enumerable.Range(0, 3).Select(pod => cluster.Deployment.UriOf(pod)))
        {
            // The name server may still return the address of the previous pod.
            ProgramResult? list = null;
            await Wait.UntilAsync(
                async () => (list = await cluster.RunClientAsync(Programs.Doozer, "-a", uri, "ls", "/load")).ExitCode == 0,
                $"{uri} lists the files", TimeSpan.FromMinutes(2), cluster.Stop);
            Assert.Empty(_acknowledged.Except(list!.Output.Split('\n')));
        }
    }
}
