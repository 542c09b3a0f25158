using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>
/// Thrown when a grain writes a state whose unique key another grain has. Nothing was written. The grain is deactivated after the
/// current call, so the next call sees the stored state.
/// </summary>
/// <remarks>Code that retries an <see cref="InconsistentStateException"/> must exclude this class.</remarks>
[GenerateSerializer, Alias("doozer.DuplicateKey")]
public sealed class DuplicateKeyException : InconsistentStateException
{
    /// <summary>Creates an exception with the name of a key and a message.</summary>
    public DuplicateKeyException(string keyName, string message)
        : base(message) => KeyName = keyName;

    /// <summary>Gets the name that was passed to <c>AddUniqueKey</c>.</summary>
    [Id(0)]
    public string KeyName { get; }
}
