namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>The interfaces through which a feature is used.</summary>
[Flags]
internal enum Interfaces
{
    /// <summary>The .NET client with the Orleans transport.</summary>
    Orleans = 1,

    /// <summary>The .NET client with the TCP transport.</summary>
    Tcp = 2,

    /// <summary>A grain, or a provider of its silo.</summary>
    Grains = 4,

    /// <summary>The commands of <c>doozer</c> and <c>doozerd</c>.</summary>
    Cli = 8,

    /// <summary>The HTTP API.</summary>
    Http = 16,

    /// <summary>Both transports of the .NET client.</summary>
    Client = Orleans | Tcp,

    /// <summary>All interfaces that offer <see cref="IDoozer"/>.</summary>
    Library = Client | Grains,
}

/// <summary>One feature, and how it is measured.</summary>
/// <param name="Feature">The area and the operation.</param>
/// <param name="Interfaces">The interfaces, each of which is measured separately.</param>
/// <param name="Size">The usual size, which is a multiple of ten.</param>
/// <param name="PrepareAsync">Runs the setup, which is not measured, and returns the operation.</param>
internal sealed record Row(string Feature, Interfaces Interfaces, int Size, Func<Trial, Task<Func<Task>>> PrepareAsync)
{
    /// <summary>Gets the limit of Orleans that explains this row's growth, and exempts it from the check.</summary>
    public string? OrleansLimit { get; init; }

    public string Name => $"{Feature} ({Interfaces})";

    /// <summary>Creates a row without a setup.</summary>
    public static Row Of(string feature, Interfaces interfaces, int size, Func<Trial, Task> operation) =>
        Of(feature, interfaces, size, _ => Task.CompletedTask, operation);

    public static Row Of(string feature, Interfaces interfaces, int size, Func<Trial, Task> setup, Func<Trial, Task> operation) =>
        new(feature, interfaces, size, async trial =>
        {
            await setup(trial);
            return () => operation(trial);
        });

    /// <summary>Creates a row whose operation receives the result of its setup.</summary>
    public static Row Of<T>(
        string feature, Interfaces interfaces, int size, Func<Trial, Task<T>> setup, Func<Trial, T, Task> operation) =>
        new(feature, interfaces, size, async trial =>
        {
            var prepared = await setup(trial);
            return () => operation(trial, prepared);
        });

    /// <summary>Returns one row for each interface.</summary>
    public IEnumerable<Row> Split() => Enum.GetValues<Interfaces>()
        .Where(each => int.IsPow2((int)each) && Interfaces.HasFlag(each))
        .Select(each => this with { Interfaces = each });
}
