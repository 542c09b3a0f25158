namespace Orleans.Doozer;

/// <summary>What the streams need of a Doozer grain storage, whose package they do not reference.</summary>
internal interface IDoozerGrainStorage
{
    /// <summary>Reads the states of the grains whose ID has a prefix, page by page, so they may change meanwhile.</summary>
    IAsyncEnumerable<T> ScanAsync<T>(string grainPrefix, CancellationToken cancellationToken);
}
