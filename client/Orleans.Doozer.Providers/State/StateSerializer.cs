using System.Collections.Concurrent;
using System.IO.Hashing;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Turns a storage's states into bytes and back, and explains the failures of its serializer.</summary>
/// <param name="serializer">The storage's serializer.</param>
/// <param name="activators">Creates new states.</param>
/// <param name="rejections">Logs the failures.</param>
/// <param name="messages">The serializer of Orleans' messages, which decides whether an exception can reach a caller.</param>
internal sealed class StateSerializer(
    IGrainStorageSerializer serializer, IActivatorProvider activators, RejectedStates rejections, Serializer? messages)
{
    private readonly ConcurrentDictionary<Type, bool> _readableTypes = [];

    public T New<T>() => activators.GetActivator<T>().Create();

    /// <summary>Returns the state that a grain would get from some decoded bytes.</summary>
    public T Deserialize<T>(ReadOnlyMemory<byte> plain) => serializer.Deserialize<T>(plain) ?? New<T>();

    /// <summary>Determines whether bytes are certainly no state of any class.</summary>
    public bool IsDamaged(ReadOnlySpan<byte> plain) =>
        serializer is StateJson or JsonGrainStorageSerializer && !StateRepair.IsJson(plain);

    /// <exception cref="OrleansException">The serializer has failed.</exception>
    public ReadOnlyMemory<byte> Serialize<T>(StoredState state, T value, bool isSecret)
    {
        try
        {
            return serializer.SerializeToBytes(value);
        }
        catch (UnstorableStateException refusal)
        {
            throw rejections.Report(state.Grain!.Value, $"The {state} was not written, because {refusal.Message}.");
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            throw Report(
                state,
                exception,
                isSecret,
                $"The {state} was not written, because it cannot be serialized",
                "If a computed property throws, give it [JsonIgnore]. Otherwise, change the classes or the storage's serializer.");
        }
    }

    /// <summary>Returns a hash of the serialized state, or null if it cannot be serialized.</summary>
    public UInt128? Hash<T>(T value)
    {
        try
        {
            var bytes = serializer is StateJson json ? json.Sketch(value) : serializer.SerializeToBytes(value);
            return XxHash128.HashToUInt128(bytes.Span);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // A write reports the cause, and a grain that only reads must keep working.
            return null;
        }
    }

    /// <summary>Determines whether <see cref="ReadBack"/> has succeeded for a state's class.</summary>
    public bool IsKnownToBeReadable<T>(T value) => value is null || _readableTypes.ContainsKey(value.GetType());

    /// <summary>Deserializes a state before it is written, because Orleans' JSON writes classes that it refuses to read.</summary>
    /// <exception cref="OrleansException">The serializer has failed.</exception>
    public T ReadBack<T>(StoredState state, T value, ReadOnlyMemory<byte> plain, bool isSecret)
    {
        var type = value?.GetType() ?? typeof(T);
        try
        {
            var copy = Deserialize<T>(plain);
            _readableTypes.TryAdd(type, true);
            return copy;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            throw Report(
                state,
                exception,
                isSecret,
                $"The {state} was not written, because it could not be read again",
                $"Give {type} and the classes that it contains [GenerateSerializer], or change the storage's serializer.");
        }
    }

    /// <summary>Creates the error for an exception of the serializer, or of another function that has seen a state.</summary>
    public OrleansException Report(StoredState state, Exception cause, bool isSecret, string failure, string remedy)
    {
        var message = $"{failure}: {StateRepair.DescribeCause(cause, isSecret)}. {remedy}";
        if (isSecret)
        {
            return rejections.Report(state.Grain!.Value, message);
        }

        rejections.ReportSerializerFailure(state.Grain!.Value, cause);
        return new(message, KeepIfSendable(cause)!);
    }

    /// <summary>Returns the exception if Orleans can send it with all its causes. Any other would fail the response.</summary>
    private Exception? KeepIfSendable(Exception cause)
    {
        try
        {
            if (messages?.Deserialize<Exception>(messages.SerializeToArray(cause)) is not null)
            {
                return cause;
            }
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // The cause is logged, and the caller receives its text.
        }

        return null;
    }
}
