using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>A grain class and a namespace pattern to which it subscribes.</summary>
/// <param name="Class">The grain class.</param>
/// <param name="Path">The file that records the subscription.</param>
/// <param name="Pattern">Orleans' description of the namespaces, or null if the record cannot be decoded.</param>
/// <param name="Predicate">The pattern's meaning, or null if its class is gone.</param>
internal sealed record ImplicitSubscriber(GrainType Class, string Path, string? Pattern, IStreamNamespacePredicate? Predicate)
{
    /// <summary>Gets the function from a stream to its grain's key, or null if no active silo has the subscription.</summary>
    public Func<StreamId, IdSpan>? KeyOf { get; init; }

    /// <summary>Gets the subscriptions of the class on each active silo whose version of it lacks this one.</summary>
    public ImplicitSubscriber[][] OtherVersions { get; init; } = [];

    /// <summary>Determines whether each silo with the class subscribes to a namespace, since any may host the grain.</summary>
    public bool IsRolledOut(string space, StreamFiles files) =>
        OtherVersions.All(version => version.Any(each => each.Matches(space, files) == true));

    /// <summary>Determines whether the class subscribes to a namespace, or returns null if that is unknown.</summary>
    public bool? Matches(string space, StreamFiles files)
    {
        if (Pattern is not null)
        {
            return Predicate?.IsMatch(space);
        }

        // The path has the pattern's hash, which identifies a plain namespace and the wildcard, but no regular expression.
        var isOwn = Path == files.SubscriberOf(Class, $"namespace:{space}") || Path == files.SubscriberOf(Class, "*");
        return isOwn ? true : null;
    }
}

/// <summary>
/// Knows a provider's implicit subscribers. Orleans knows only those of the active silos, so each is recorded in the store. A
/// reader can thus tell a class that is not running from a stream that has no subscriber.
/// </summary>
internal sealed partial class ImplicitSubscribers(IServiceProvider services, StreamStore store)
{
    /// <summary>The time after which the removal of a record takes effect.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    private readonly IClusterManifestProvider _manifests = services.GetRequiredService<IClusterManifestProvider>();
    private readonly IStreamNamespacePredicateProvider[] _predicates =
        [.. services.GetServices<IStreamNamespacePredicateProvider>()];
    private readonly ILogger _logger = services.GetRequiredService<ILogger<ImplicitSubscribers>>();
    private readonly WarningLimit _warnings = new(store.Time);
    private readonly Lock _lock = new();
    private Reading? _last;

    // A full store can reject a record. This silo must still wait for the class after it has left.
    private volatile ImplicitSubscriber[] _unrecorded = [];

    /// <summary>Returns the running subscribers, followed by those that are only recorded.</summary>
    /// <param name="notBefore">A timestamp that the records must not precede. By default, they can be 10 s old.</param>
    public Task<ImplicitSubscriber[]> GetAsync(long? notBefore = null)
    {
        var cluster = _manifests.Current;
        lock (_lock)
        {
            if (_last is null || !IsUsable(_last, cluster.Version, notBefore))
            {
                _last = StartReading(cluster);
            }

            return _last.Result;
        }
    }

    // A stream without subscribers causes frequent readings, so they share the examination of all classes of all silos.
    private Reading StartReading(ClusterManifest cluster)
    {
        var running = _last?.Version == cluster.Version
            ? _last.Running
            : new(() => [.. ListRunning(cluster)], LazyThreadSafetyMode.PublicationOnly);
        return new(cluster.Version, running, store.Time.GetTimestamp(), Task.Run(() => ReadAsync(running.Value)));
    }

    private bool IsUsable(Reading reading, MajorMinorVersion version, long? notBefore) =>
        reading.Version == version && reading.Result is { IsFaulted: false, IsCanceled: false }
        && reading.StartedAt >= (notBefore ?? long.MinValue) && store.Time.GetElapsedTime(reading.StartedAt) < MaxAge;

    private async Task<ImplicitSubscriber[]> ReadAsync(ImplicitSubscriber[] running)
    {
        using var scope = UnsampledScope.Start();
        var recorded = await store.Client.WalkAsync($"{store.Files.Subscribers}/*/*").Select(Parse).ToListAsync()
            .ConfigureAwait(false);
        var departed = _unrecorded.Select(static each => each with { KeyOf = null });
        var decoded = recorded.FindAll(static each => each.Pattern is not null);
        ImplicitSubscriber[] known = [.. running.Concat(decoded).Concat(departed).DistinctBy(static each => each.Path)];
        ImplicitSubscriber[] missing = [.. known.ExceptBy(decoded.Select(static each => each.Path), static each => each.Path)];
        _unrecorded = await TryRecordAsync(missing).ConfigureAwait(false) ? [] : missing;
        return [.. known.UnionBy(recorded, static each => each.Path)];
    }

    // Deliveries make room in a full store, so they must not depend on this write.
    private async Task<bool> TryRecordAsync(ImplicitSubscriber[] subscribers)
    {
        try
        {
            foreach (var chunk in subscribers.Chunk(DoozerTransaction.MaxParts))
            {
                var writes = chunk.Select(
                    static each => new DoozerWrite(WriteKind.Set, each.Path, Encoding.UTF8.GetBytes(each.Pattern!)));
                await store.Client.CommitAsync(new([], [.. writes], [])).ConfigureAwait(false);
            }

            return true;
        }
        catch (DoozerException exception)
        {
            var level = _warnings.NextLevel();
            LogUnrecorded(_logger, level, exception, store.Provider);
            return false;
        }
    }

    private IEnumerable<ImplicitSubscriber> ListRunning(ClusterManifest cluster)
    {
        // A silo that is starting may not be in the cluster's manifest yet.
        var silos = cluster.AllGrainManifests.Prepend(_manifests.LocalGrainManifest).Distinct();
        var classes = silos.SelectMany(StreamBindings.Of)
            .GroupBy(static grain => grain.GrainType, grain => ListSubscriptions(grain).ToArray());
        foreach (var versions in classes)
        {
            foreach (var subscriber in versions.SelectMany(static version => version).DistinctBy(static each => each.Path))
            {
                var others = versions.Where(version => !version.Any(each => each.Path == subscriber.Path));
                yield return subscriber with { OtherVersions = [.. others] };
            }
        }
    }

    private IEnumerable<ImplicitSubscriber> ListSubscriptions(GrainBindings grain)
    {
        foreach (var binding in grain.Bindings)
        {
            if (binding.GetValueOrDefault(WellKnownGrainTypeProperties.BindingTypeKey)
                != WellKnownGrainTypeProperties.StreamBindingTypeValue)
            {
                continue;
            }

            var pattern = binding[WellKnownGrainTypeProperties.StreamBindingPatternKey];
            var mapper = binding.GetValueOrDefault(WellKnownGrainTypeProperties.StreamIdMapperKey);
            if (string.IsNullOrWhiteSpace(mapper))
            {
                mapper = DefaultStreamIdMapper.Name;
            }

            yield return new(grain.GrainType, store.Files.SubscriberOf(grain.GrainType, pattern), pattern, FindPredicate(pattern))
            {
                KeyOf = stream => services.GetRequiredKeyedService<IStreamIdMapper>(mapper).GetGrainKeyId(grain, stream),
            };
        }
    }

    // 'doozer encrypt' rewrites the records together with the events, and their key can be lost.
    private ImplicitSubscriber Parse(DoozerEntry file)
    {
        try
        {
            var pattern = Encoding.UTF8.GetString(store.Keys.Codec.Decode(file.Path, file.Value).Span);
            return new(StreamFiles.ClassOf(file.Path), file.Path, pattern, FindPredicate(pattern));
        }
        catch (ValueCodecException exception)
        {
            LogUndecodable(_logger, exception, file.Path);
            return new(StreamFiles.ClassOf(file.Path), file.Path, Pattern: null, Predicate: null);
        }
    }

    private IStreamNamespacePredicate? FindPredicate(string pattern)
    {
        try
        {
            return _predicates.Select(each => each.TryGetPredicate(pattern, out var predicate) ? predicate : null)
                .FirstOrDefault(static predicate => predicate is not null);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            LogUnknownPattern(_logger, exception, pattern);
            return null;
        }
    }

    [LoggerMessage(EventId = 1, Message =
        "The implicit subscribers of the stream provider '{Provider}' were not recorded, so a restart without one of their "
        + "classes would drop its events. The silo keeps trying. If this continues, check 'doozer status' and its permissions.")]
    private static partial void LogUnrecorded(ILogger logger, LogLevel level, Exception exception, string provider);

    [LoggerMessage(2, LogLevel.Debug, "The namespace pattern '{Pattern}' cannot be evaluated in this silo")]
    private static partial void LogUnknownPattern(ILogger logger, Exception exception, string pattern);

    [LoggerMessage(3, LogLevel.Debug, "The record {Path} cannot be decoded. It is rewritten when a silo has its class")]
    private static partial void LogUndecodable(ILogger logger, Exception exception, string path);

    private sealed record Reading(
        MajorMinorVersion Version, Lazy<ImplicitSubscriber[]> Running, long StartedAt, Task<ImplicitSubscriber[]> Result);
}
