namespace Orleans.Doozer;

/// <summary>A value cannot be encoded or decoded. The message is one clause, and contains neither a value nor a key.</summary>
internal sealed class ValueCodecException(string message) : InvalidOperationException(message);
