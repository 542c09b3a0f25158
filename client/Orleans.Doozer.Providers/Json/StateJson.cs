using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Orleans.Doozer.StateSerialization;
using Orleans.Serialization;
using Orleans.Serialization.Buffers.Adaptors;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Stores states in Orleans' JSON, with contracts that keep every member.</summary>
/// <remarks>
/// Orleans' own serializer must still read the result, during a rolling upgrade and after a move to another provider.
/// The application's settings are never changed, and the serializers keep their values, which its converters see. Each
/// correction is made in a contract, and only where the setting is at Orleans' default.
/// </remarks>
internal sealed class StateJson : IGrainStorageSerializer
{
    private readonly JsonSerializerSettings _settings;
    private readonly JsonSerializer _writing;
    private readonly JsonSerializer _reading;
    private readonly JsonSerializer _sketching;
    private readonly WritingResolver _resolver;
    private readonly ProvenClaims _proven = new();

    private StateJson(JsonSerializerSettings settings)
    {
        _settings = settings;
        _writing = JsonSerializer.Create(settings);
        Binder = _writing.SerializationBinder;
        _resolver = WritingResolver.Install(_writing);
        _sketching = JsonSerializer.Create(settings);
        WritingResolver.Install(_sketching);
        _sketching.Error += static (_, failure) =>
            failure.ErrorContext.Handled = failure.ErrorContext.Error is JsonSerializationException;

        // Orleans' serializer reads with the process's default settings too, and other providers have written with them.
        _reading = JsonSerializer.CreateDefault(settings);
        ReadingResolver.Install(_reading);
    }

    /// <summary>Gets the contracts by which states are written.</summary>
    /// <remarks>A property that stands for a field with an <c>[Id]</c> has the attributes of that field.</remarks>
    public IContractResolver Resolver => _resolver;

    /// <summary>Gets the application's binder.</summary>
    public ISerializationBinder Binder { get; }

    /// <summary>Gets or sets a callback for a state's declared class, and for each class that its JSON names.</summary>
    /// <remarks>Each call that reads or writes a state invokes it before returning, and passes on its exceptions.</remarks>
    public Action<Type>? OnClass { get; set; }

    /// <summary>Returns a corrected serializer in place of Orleans' default one, and any other serializer unchanged.</summary>
    public static IGrainStorageSerializer Correct(IGrainStorageSerializer configured, IServiceProvider services)
    {
        if (configured?.GetType() != typeof(JsonGrainStorageSerializer))
        {
            return configured!;
        }

        var settings = services.GetRequiredService<IOptions<OrleansJsonSerializerOptions>>().Value.JsonSerializerSettings;
        if (!SettingsProbe.IsUsedBy(configured, settings))
        {
            return configured;
        }

        return new StateJson(settings);
    }

    /// <exception cref="UnstorableStateException">The state would not be read as it is.</exception>
    public BinaryData Serialize<T>(T? input)
    {
        OnClass?.Invoke(typeof(T));
        var claims = new Claims(_proven);
        var json = Write(_writing, input, typeof(T), claims, out var classes);
        Report(classes);
        if (claims.NeedProof)
        {
            Prove(claims, json, typeof(T));
        }

        return new(json);
    }

    public T? Deserialize<T>(BinaryData input)
    {
        OnClass?.Invoke(typeof(T));
        if (input.ToMemory().Span.IndexOfAnyExcept(" \t\r\n"u8) < 0)
        {
            throw new JsonSerializationException("The value is empty, and is therefore not a state in JSON.");
        }

        using var reader = new StateJsonReader(input, _settings);
        var state = reader.ReadRoot(_reading, typeof(T));
        Report(reader.Classes);
        return (T?)state;
    }

    /// <summary>
    /// Returns bytes that change whenever a stored member does. They omit a computed property that throws, and a required
    /// member that is null, as those of a new state may.
    /// </summary>
    public byte[] Sketch<T>(T? input) => Write(_sketching, input, typeof(T), new(_proven), out _);

    private byte[] Write(JsonSerializer serializer, object? state, Type declared, Claims claims, out HashSet<Type> classes)
    {
        var buffer = PooledBufferStream.Rent();
        try
        {
            using var text = new StreamWriter(buffer, LoneSurrogates.Utf8, bufferSize: 256, leaveOpen: true);
            using var writer = new StateJsonWriter(text, _settings, claims);
            writer.WriteRoot(serializer, _resolver, state, declared);
            writer.Flush();
            classes = writer.Classes;
            return buffer.ToArray();
        }
        finally
        {
            PooledBufferStream.Return(buffer);
        }
    }

    // The copy that a read returns must make the same claims as the original.
    private void Prove(Claims claims, byte[] json, Type declared)
    {
        using var reader = new StateJsonReader(json, _settings);
        var found = new Claims(proven: null);
        try
        {
            Write(_writing, reader.ReadRoot(_reading, declared), declared, found, out _);
        }
        catch (Exception exception) when (exception is not (OutOfMemoryException or UnstorableStateException))
        {
            throw claims.Blame(reader.OpenMembers).Refuse(declared, exception);
        }

        claims.Require(found, declared);
    }

    private void Report(HashSet<Type> classes)
    {
        foreach (var type in classes)
        {
            OnClass?.Invoke(type);
        }
    }
}
