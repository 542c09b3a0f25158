namespace Doozer.Setup;

/// <summary>The directory cannot be prepared.</summary>
internal sealed class SetupException(string message) : Exception(message);
