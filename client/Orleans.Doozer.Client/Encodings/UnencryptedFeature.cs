namespace Orleans.Doozer;

/// <summary>
/// Marks a feature that stores the application's data without encryption. If it is a service of a silo that encrypts its grain
/// state, the silo logs a warning when it starts.
/// </summary>
/// <param name="Name">The subject of the warning, such as <c>The stream provider 'events'</c>.</param>
public sealed record UnencryptedFeature(string Name);
