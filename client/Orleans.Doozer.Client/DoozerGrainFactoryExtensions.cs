namespace Orleans.Doozer;

/// <summary>Creates clients from a grain factory.</summary>
public static class DoozerGrainFactoryExtensions
{
    /// <summary>
    /// Creates a client of a store that uses this grain factory. Reuse it instead of creating one for each call.
    /// </summary>
    public static IDoozer GetDoozer(this IGrainFactory grains, string store = "default") =>
        new DoozerClient(grains, new DoozerClientOptions { Store = store });
}
