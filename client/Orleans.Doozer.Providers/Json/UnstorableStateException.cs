namespace Orleans.Doozer;

/// <summary>A state would not be read as it was written.</summary>
/// <param name="message">A lowercase clause that names the class, the member and the remedy. It never quotes a value.</param>
/// <param name="cause">The failure to read the state, if there was one.</param>
internal sealed class UnstorableStateException(string message, Exception? cause = null) : Exception(message, cause);
