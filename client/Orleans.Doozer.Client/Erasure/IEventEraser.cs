namespace Orleans.Doozer;

/// <summary>Erases a grain from the stream providers. A silo with streams has this service.</summary>
internal interface IEventEraser
{
    /// <summary>Finds what names a grain in each provider, and changes nothing.</summary>
    /// <exception cref="InvalidOperationException">The options do not permit its removal.</exception>
    Task<List<IEventErasure>> PrepareAsync(GrainId grain, GrainErasureOptions options, CancellationToken cancellationToken);
}

/// <summary>The erasure of one grain from one stream provider.</summary>
internal interface IEventErasure
{
    /// <summary>Gets the clients through which it purges.</summary>
    IEnumerable<IDoozer> Clients { get; }

    /// <summary>
    /// Removes what was found, except the event that the caller is handling, whose redelivery repeats a failed erasure.
    /// </summary>
    Task DiscardAsync(CancellationToken cancellationToken);

    /// <summary>Removes what has arrived since, and the event that the caller is handling, and purges the provider.</summary>
    Task CompleteAsync(CancellationToken cancellationToken);
}
