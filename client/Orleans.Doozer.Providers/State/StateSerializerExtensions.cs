using Orleans.Serialization.Buffers.Adaptors;
using Orleans.Storage;

namespace Orleans.Doozer;

internal static class StateSerializerExtensions
{
    /// <summary>
    /// Serializes a state. Orleans' JSON serializer, which a storage keeps if it has settings of its own, writes into a pooled
    /// stream here, because it otherwise builds two UTF-16 copies first. <see cref="StateJson"/> always does. The streaming
    /// method of another serializer might yield, while the grain could change its state.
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
