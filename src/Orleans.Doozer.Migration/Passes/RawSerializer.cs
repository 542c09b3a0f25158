using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>A state as its serializer wrote it.</summary>
internal sealed class RawState
{
    public byte[]? Bytes { get; init; }
}

/// <summary>The options of a storage that affect what a grain reads from it.</summary>
internal sealed record StorageSettings(IGrainStorageSerializer? Serializer, TimeSpan? Expiry);

/// <summary>Passes the stored bytes through, so that a copy needs no state class.</summary>
internal sealed class RawSerializer : IGrainStorageSerializer
{
    /// <summary>Gets the original options of the storages that use this serializer, by their names.</summary>
    public ConcurrentDictionary<string, StorageSettings> Storages { get; } = [];

    public BinaryData Serialize<T>(T? input) => new(((RawState)(object)input!).Bytes!);

    // Some providers reuse the buffer.
    public T? Deserialize<T>(BinaryData input) => (T)(object)new RawState { Bytes = input.ToArray() };
}

/// <summary>Replaces the serializer of every storage provider, without a reference to its package.</summary>
internal sealed class UseRawSerializer<TOptions>(RawSerializer serializer) : IPostConfigureOptions<TOptions>
    where TOptions : class, IStorageProviderSerializerOptions
{
    public void PostConfigure(string? name, TOptions options)
    {
        // This is a public option of Orleans' Redis provider.
        var expiry = typeof(TOptions).GetProperty("EntryExpiry")?.GetValue(options) as TimeSpan?;
        serializer.Storages[name ?? Options.DefaultName] = new(options.GrainStorageSerializer, expiry);
        options.GrainStorageSerializer = serializer;
    }
}
