using Orleans.Serialization.Buffers.Adaptors;
using Orleans.Storage;

namespace Orleans.Doozer;

internal static class StateSerializerExtensions
{
    /// <summary>
    /// Serializes a state. Orleans' default serializer writes into a pooled stream here, because it otherwise builds two UTF-16
    /// copies first. The streaming method of another serializer might yield, while the grain could change its state.
    /// </summary>
    public static ReadOnlyMemory<byte> SerializeToBytes<T>(this IGrainStorageSerializer serializer, T state)
    {
        if (serializer.GetType() != typeof(JsonGrainStorageSerializer))
        {
            return serializer.Serialize(state).ToMemory();
        }

        var buffer = PooledBufferStream.Rent();
        try
        {
            // Json.NET writes synchronously, so the task has completed.
            ((JsonGrainStorageSerializer)serializer).SerializeAsync(state, buffer).AsTask().GetAwaiter().GetResult();
            return buffer.ToArray();
        }
        finally
        {
            PooledBufferStream.Return(buffer);
        }
    }
}
