namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>One of the two shipped sets of Kubernetes files.</summary>
/// <param name="Name">The namespace in the manual, and the name of the secret.</param>
/// <param name="Storage">The name of the StatefulSet.</param>
/// <param name="Files">The folder with the settings.</param>
/// <param name="Page">The page that installs it.</param>
/// <param name="Rollout">The section of that page that rolls out a change.</param>
internal sealed record Deployment(string Name, string Storage, string Files, string Page, string Rollout)
{
    public static Deployment Doozerd { get; } =
        new("doozer", "doozer", "silo/kubernetes/cluster", "kubernetes.md", "Roll out a change");

    public static Deployment Silos { get; } =
        new("orders", "storage", "client/Samples/EmbeddedSilo/kubernetes", "embedded-kubernetes.md", "Update");

    public string Namespace { get; init; } = Name;

    /// <summary>Gets the time for which the name server returns old addresses. The default is that of CoreDNS.</summary>
    public int NameSeconds { get; init; } = 5;

    public bool IsEmbedded => Name == Silos.Name;

    public string Uri => UriOf(0, 1, 2);

    public string Pod(int number) => $"{Storage}-{number}";

    public string UriOf(params int[] pods) => "doozer:?" + string.Join('&', pods.Select(pod => $"ca={Pod(pod)}.{Storage}"));
}
