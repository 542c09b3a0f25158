using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("Orleans.Doozer.Streaming")]

namespace Orleans.Doozer;

/// <summary>What the streams need to know of a Doozer grain storage, whose package they do not reference.</summary>
internal interface IDoozerGrainStorage
{
    bool Encrypt { get; }

    ValueCodec Codec { get; }

    /// <summary>Returns false only if a linearizable read finds no state of a grain whose ID has a prefix.</summary>
    Task<bool> MayHaveStatesAsync(string grainPrefix);

    /// <summary>Reads at least the states of the grains whose ID has a prefix. They may change meanwhile.</summary>
    IAsyncEnumerable<T> ScanAsync<T>(string grainPrefix, CancellationToken cancellationToken);
}
