namespace Orleans.Doozer.Benchmarks;

/// <summary>Indicates a usage error or a missing prerequisite. Its message is printed as a single line.</summary>
internal sealed class UsageException(string message) : Exception(message);
