namespace Orleans.Doozer;

/// <summary>Reports to a silo's client that the embedded stores have stopped serving, so that retries are pointless.</summary>
internal interface IStoreShutdown
{
    /// <summary>Gets why no store can serve this silo again, or null while one may.</summary>
    string? Reason { get; }
}
