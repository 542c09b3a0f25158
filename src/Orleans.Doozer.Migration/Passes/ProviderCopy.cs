namespace Orleans.Doozer;

/// <summary>
/// Copies an Orleans application's grain state, reminders and stream subscriptions from one set of providers to another.
/// </summary>
/// <remarks>
/// Run it in the application's own program instead of the silo, because the grain classes tell which states exist. It copies the
/// stored bytes, so both sides must use the same serializer. It runs no grain, and never changes the source. A pass that failed
/// or was killed can be repeated.
/// </remarks>
public sealed class ProviderCopy
{
    /// <summary>Creates a copy. It makes no call before its first pass.</summary>
    /// <param name="serviceId">The application's <c>ServiceId</c>, which is the same on both sides.</param>
    /// <param name="source">The providers that have the data.</param>
    /// <param name="target">The providers that receive it.</param>
    public ProviderCopy(string serviceId, CopySide source, CopySide target)
    {
        ArgumentException.ThrowIfNullOrEmpty(serviceId);
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(target);
        ServiceId = serviceId;
        Source = source;
        Target = target;
    }

    /// <summary>Gets whether a pass may replace data that an application may have written to the target. The first pass of a move
    /// back needs this. No pass writes to a target on which a silo runs.</summary>
    public bool Overwrite { get; init; }

    /// <summary>Gets whether the pass also stops if no pass has written to the source. Set it for the way back, where incomplete
    /// data would replace the real data. A source with an unfinished copy stops the pass in either case.</summary>
    public bool RequireFinishedSource { get; init; }

    /// <summary>Gets whether the source has all the data, although no last pass has filled it.</summary>
    public bool AcceptSource { get; init; }

    /// <summary>Gets the names of the grain storages that are not copied, such as one that stays in its database.</summary>
    public ISet<string> SkippedStorages { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Gets whether reminders are not copied. Otherwise, both sides need a reminder provider.</summary>
    public bool SkipReminders { get; init; }

    /// <summary>Gets the names of the storages that may really have no state in the source. For any other, that is taken for a
    /// wrong connection: it is a problem if a grain class uses the storage, or if the target has states in it.</summary>
    public ISet<string> EmptyStorages { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Gets whether the source may really have no reminder, although the target has some. The pass then removes
    /// those.</summary>
    public bool EmptyReminders { get; init; }

    /// <summary>Gets the states that no grain class declares, such as those from <c>IPersistentStateFactory</c>.</summary>
    public ICollection<StateDeclaration> ExtraStates { get; } = [];

    /// <summary>Gets grains that are copied in addition to the listed ones. Name a grain here if an earlier release of Doozer
    /// stored only the start of its long ID. An ambiguous record that exactly one of them fits belongs to that grain.</summary>
    public ICollection<GrainId> ExtraGrains { get; } = [];

    /// <summary>Gets the kinds of undeclared records that are neither copied nor cleared, such as those of a removed grain class.
    /// A pass reports each kind as <c>TYPE/STATE</c>. A declared state is always copied.</summary>
    public ISet<string> LeftBehind { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Gets the function that returns the grain of a record that fits several IDs, or null if it cannot tell. It is
    /// called for one record at a time. A record without an answer that fits is a problem.</summary>
    public Func<AmbiguousRecord, GrainId?>? Identify { get; init; }

    /// <summary>Gets the number of records that are copied at once, which also bounds the states in memory. The default is 64.
    /// Keep it below a database's connection limit.</summary>
    public int Parallelism
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1, nameof(Parallelism));
            field = value;
        }
    } = 64;

    /// <summary>Gets the writer that receives the progress. The default is standard error.</summary>
    public TextWriter Progress { get; init; } = Console.Error;

    internal string ServiceId { get; }

    internal CopySide Source { get; }

    internal CopySide Target { get; }

    /// <summary>Copies the differences while the source's silos still run, and reads the result back. Repeat it until it reports
    /// no problem.</summary>
    /// <returns>The counts and problems. A provider's failure is a problem, and is not thrown.</returns>
    public Task<CopyReport> RehearseAsync(CancellationToken cancellationToken = default) =>
        CopyPass.RunAsync(this, isLast: false, cancellationToken);

    /// <summary>Checks that no silo runs on either side, copies the differences, and reads the result back. If it finds no
    /// problem, it seals the target, so that a further pass needs <see cref="Overwrite"/>.</summary>
    /// <returns>The report. Start the silos on the target only if <see cref="CopyReport.Succeeded"/> is true.</returns>
    public Task<CopyReport> FinishAsync(CancellationToken cancellationToken = default) =>
        CopyPass.RunAsync(this, isLast: true, cancellationToken);
}
