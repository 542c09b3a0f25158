namespace Orleans.Doozer.Migration;

/// <summary>Configures <c>MoveToDoozerAsync</c>. The copy and the silos must use the same options.</summary>
public sealed class MoveOptions
{
    /// <summary>Gets or sets whether the silos use the cluster at <c>DOOZER_URI</c> instead of an embedded store.</summary>
    public bool SeparateCluster { get; set; }

    /// <summary>Gets the names of the grain storages that stay in their databases. Storages in memory always stay.</summary>
    public ISet<string> SkippedStorages { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Gets or sets whether the reminders stay in their database. Reminders in memory always stay.</summary>
    public bool SkipReminders { get; set; }

    /// <summary>Gets or sets the function that returns the grain of an ambiguous record, or null if it cannot tell.</summary>
    public Func<AmbiguousRecord, GrainId?>? Identify { get; set; }

    /// <summary>Gets the kinds of undeclared records that stay in the old database, as a rehearsal reports them.</summary>
    public ISet<string> LeftBehind { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Gets the states that no grain class declares, such as those from <c>IPersistentStateFactory</c>.</summary>
    public ICollection<StateDeclaration> ExtraStates { get; } = [];

    /// <summary>Gets known grain IDs. Name a grain here if an earlier release of Doozer stored only the start of its long ID.
    /// An ambiguous record that exactly one of them fits belongs to that grain.</summary>
    public ICollection<GrainId> ExtraGrains { get; } = [];

    /// <summary>Gets the lists for storages with another provider or with custom keys, by the storage's name.</summary>
    public IDictionary<string, StateKeys> Keys { get; } = new Dictionary<string, StateKeys>(StringComparer.Ordinal);

    /// <summary>Gets or sets the number of records in flight. The default is 16 with SQL, and otherwise 64.</summary>
    public int? Parallelism { get; set; }

    /// <summary>Gets or sets the writer that receives the report. The default is standard output.</summary>
    public TextWriter Output { get; set; } = Console.Out;

    /// <summary>Gets or sets the writer that receives the progress and usage errors. The default is standard error.</summary>
    public TextWriter Progress { get; set; } = Console.Error;
}
