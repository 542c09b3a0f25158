namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The programs that can host the store in a drill, and the features of such a cluster. A run has one program.</summary>
[Flags]
internal enum Hosts
{
    Doozerd = 1,

    /// <summary>Silos that call <c>UseEmbeddedDoozer</c>.</summary>
    Embedded = 2,

    /// <summary>Silos that make the individual calls.</summary>
    Individual = 4,
    Secret = 8,
    Routing = 16,
    SecondStore = 32,

    /// <summary>Grain state is encrypted. Only a drill that has such state offers this.</summary>
    Encryption = 64,

    Silos = Embedded | Individual,
    Recommended = Embedded | Secret | Routing,
    Any = Doozerd | Silos | Secret | Routing | SecondStore,
}
