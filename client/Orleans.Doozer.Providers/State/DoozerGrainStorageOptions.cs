using Orleans.Storage;

#pragma warning disable IDE0130 // The options are in the namespace of the method that takes them.

namespace Orleans.Hosting;

/// <summary>Configures a Doozer grain storage provider.</summary>
public sealed class DoozerGrainStorageOptions : IStorageProviderSerializerOptions
{
    /// <summary>Gets or sets the state serializer. The default is the serializer registered under the storage's name, or else
    /// Orleans' JSON serializer.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <summary>Gets or sets the name of the store that holds the state. The default, null, is the store of the application's
    /// client. Changing the name moves no state.</summary>
    public string? Store { get; set; }
}
