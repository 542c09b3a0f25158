using System.CommandLine;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Keeps the drill's control plane running, so that a person can practice the runbooks.</summary>
internal static class PracticeCluster
{
    public static Command CreateCommand()
    {
        var silos = new Option<bool>("--silos") { Description = "Run the pods of the namespace orders instead of doozer." };
        var command = new Command("kubernetes", "Runs an empty Kubernetes cluster until it is interrupted.") { silos };
        command.SetAction((result, stop) => KubernetesCluster.RunAsync(
            result.GetValue(silos) ? Deployment.Silos : Deployment.Doozerd,
            Console.WriteLine,
            cluster => ServeAsync(cluster, stop)));
        return command;
    }

    private static async Task ServeAsync(KubernetesCluster cluster, CancellationToken stop)
    {
        cluster.Kubelet.OnRestart = pod => Console.WriteLine($"{pod.Name} exited with {pod.Process.ExitCode}, and restarts");
        var file = Path.Combine(cluster.Root, "shell.env");
        var exports = cluster.Operator.Variables.Select(variable => $"export {variable.Key}='{variable.Value}'");
        await File.WriteAllLinesAsync(file, [.. exports, $"cd {cluster.Root}"], stop);
        Console.WriteLine($"In another shell, run: . {file}");
        Console.WriteLine("To destroy a machine and its data volume, run: kubectl annotate node NAME down=true");
        Console.WriteLine("To keep new pods off a volume, run: kubectl -n $NAMESPACE annotate pvc NAME unattachable=true");
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
