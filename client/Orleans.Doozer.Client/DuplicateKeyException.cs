using System.Runtime.Serialization;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>
/// Thrown when a grain writes a state whose unique key another grain has. Nothing was written. The grain can correct its state and
/// write again. Otherwise, it gets its stored state back when the current call ends.
/// </summary>
/// <remarks>Code that retries an <see cref="InconsistentStateException"/> must exclude this class.</remarks>
[GenerateSerializer, Alias("doozer.DuplicateKey")]
public sealed class DuplicateKeyException : InconsistentStateException
{
#pragma warning disable CS0612, SYSLIB0050, SYSLIB0051 // See DescribeAsForeign.

    /// <summary>Creates an exception with the name of a key and a message.</summary>
    public DuplicateKeyException(string keyName, string message)
        : base(DescribeAsForeign(message), default(StreamingContext)) => KeyName = keyName;

    /// <summary>Gets the name that was passed to <c>AddUniqueKey</c>.</summary>
    [Id(0)]
    public string KeyName { get; }

    /// <summary>
    /// Returns the data of a conflict that another activation has raised. Orleans deactivates a grain that lets its own conflict
    /// escape, and only the constructor for serialization can clear the flag that marks one.
    /// </summary>
    private static SerializationInfo DescribeAsForeign(string message)
    {
        var own = new SerializationInfo(typeof(DuplicateKeyException), new FormatterConverter());
        new InconsistentStateException(message).GetObjectData(own, default);
        var foreign = new SerializationInfo(typeof(DuplicateKeyException), new FormatterConverter());
        foreach (var entry in own)
        {
            foreign.AddValue(entry.Name, entry.Value is bool ? false : entry.Value, entry.ObjectType);
        }

        return foreign;
    }
#pragma warning restore CS0612, SYSLIB0050, SYSLIB0051
}
