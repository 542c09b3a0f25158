using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("Orleans.Doozer.Streaming")]

namespace Orleans.Doozer;

/// <summary>What the streams need to know of a Doozer grain storage, whose package they do not reference.</summary>
internal interface IDoozerGrainStorage
{
    bool Encrypt { get; }

    ValueCodec Codec { get; }

    /// <summary>Reads the states of the grains whose ID has a prefix, page by page, so they may change meanwhile.</summary>
    IAsyncEnumerable<T> ScanAsync<T>(string grainPrefix, CancellationToken cancellationToken);
}
