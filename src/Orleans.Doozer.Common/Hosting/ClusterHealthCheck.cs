namespace Orleans.Doozer;

/// <summary>
/// Marks a health check that reports on the cluster. Service discovery ignores it, because it fails in all instances at once.
/// </summary>
/// <param name="Name">The name of the check's registration.</param>
internal sealed record ClusterHealthCheck(string Name);
