namespace Orleans.Doozer;

/// <summary>Runs the steps of one pass in the order that makes it safe.</summary>
internal sealed class CopyPass(CopyScope scope, PassLog log, CancellationToken cancellationToken)
{
    public const string Source = "source";
    public const string Target = "target";

    private readonly SiloTable _sourceTable = new(scope.Source, log, cancellationToken);
    private readonly SiloTable _targetTable = new(scope.Target, log, cancellationToken);

    public static async Task<CopyReport> RunAsync(ProviderCopy copy, bool isLast, CancellationToken cancellationToken)
    {
        var log = new PassLog(copy, isLast);
        try
        {
            var source = new ProviderHost(Source, copy.ServiceId, copy.Source);
            await using var closesSource = source.ConfigureAwait(false);
            var target = new ProviderHost(Target, copy.ServiceId, copy.Target);
            await using var closesTarget = target.ConfigureAwait(false);
            var scope = new CopyScope(copy, source, target);
            if (await scope.OpenAsync(log, cancellationToken).ConfigureAwait(false))
            {
                await new CopyPass(scope, log, cancellationToken).RunAsync().ConfigureAwait(false);
            }
        }
        catch (CopyException exception)
        {
            log.Problem(exception.Kind, exception.Message);
        }

        return log.CreateReport();
    }

    private async Task RunAsync()
    {
        // The keys are listed only after this, because a silo that still runs can add grains.
        log.Show("Checking the silos");
        var targetSilos = await _targetTable.WaitUntilStoppedAsync().ConfigureAwait(false);
        await _targetTable.RequireClusterIdAsync().ConfigureAwait(false);
        var sourceSilos = await CheckSourceSilosAsync().ConfigureAwait(false);
        foreach (var warning in scope.Source.Warnings.Union(scope.Target.Warnings).Concat(UnexaminedParts.InSilos(sourceSilos)))
        {
            log.Warn(warning);
        }

        await CopyMarker.CheckSourceAsync(scope, cancellationToken).ConfigureAwait(false);
        var marker = await CopyMarker.ReadAsync(scope, targetSilos.ConvertAll(silo => silo.Address), cancellationToken)
            .ConfigureAwait(false);

        await CopyAsync(marker).ConfigureAwait(false);

        await _targetTable.CheckStillStoppedAsync(targetSilos).ConfigureAwait(false);
        if (!log.IsLast)
        {
            // Even a rehearsal that had nothing to write takes the target over, so that the last pass needs no Overwrite.
            await marker.StoreAsync().ConfigureAwait(false);
            return;
        }

        await _sourceTable.CheckStillStoppedAsync(sourceSilos).ConfigureAwait(false);
        if (log.ProblemCount == 0)
        {
            await marker.SealAsync().ConfigureAwait(false);
        }
    }

    private async Task<List<ListedSilo>> CheckSourceSilosAsync()
    {
        var reading = log.IsLast ? _sourceTable.WaitUntilStoppedAsync() : _sourceTable.ReadAsync();
        var silos = await reading.ConfigureAwait(false);
        var side = scope.Source.Side;
        var setting = side.IsEmbedded ? "URI" : $"ClusterId '{side.ClusterId}'";
        if (silos.Count == 0)
        {
            throw new CopyException(
                CopyProblemKind.UnknownCluster,
                $"Nothing was copied, because the source's membership table has no silo. Check the source's {setting}, its "
                    + "connection and the ServiceId. If the silos' rows were deleted, start and stop one silo.");
        }

        if (!log.IsLast && !silos.Exists(silo => silo.MayRun))
        {
            log.Warn($"No silo runs on the source. If the application runs, correct the source's {setting}, or the last pass "
                + "will not notice a silo that was not stopped.");
        }

        return silos;
    }

    private async Task CopyAsync(CopyMarker marker)
    {
        var finder = new KeyFinder(scope, log, cancellationToken);
        var sourceLists = await finder.ListAsync(scope.Source, []).ConfigureAwait(false);
        var targetLists = await finder.ListAsync(scope.Target, sourceLists).ConfigureAwait(false);
        var reminders = scope.Copy.SkipReminders
            ? null
            : await ReminderCopier.ReadAsync(scope, log, cancellationToken).ConfigureAwait(false);
        marker.RequireWritable(targetLists.Exists(list => list.HasRecords) || reminders is { TargetHasReminders: true });

        var stores = new TargetStores(scope, log);
        await stores.OpenAsync(reminders?.Target, cancellationToken).ConfigureAwait(false);
        var states = new StateCopier(scope, sourceLists, marker, stores, log, cancellationToken);
        await states.CopyAsync(finder.Combine([.. sourceLists, .. targetLists])).ConfigureAwait(false);
        RequireData(scope.Storages.Count > 0 ? states.HasFoundState : reminders is { SourceHasReminders: true });
        var checks = new SourceChecks(scope, log, cancellationToken);
        foreach (var list in sourceLists)
        {
            await states.CheckSourceAsync(list).ConfigureAwait(false);
            await checks.CheckListAsync(list, states.Present).ConfigureAwait(false);
        }

        foreach (var storage in scope.Storages)
        {
            checks.CheckOptions(storage);
            await states.RemoveAsync(storage).ConfigureAwait(false);
        }

        if (reminders is { SourceHasReminders: false, TargetHasReminders: true } && !scope.Copy.EmptyReminders)
        {
            log.Problem(
                CopyProblemKind.EmptySource,
                "The source has no reminder, so the target keeps its reminders. Check the source's connection and store. If it "
                    + "really has none, set EmptyReminders.");
        }
        else if (reminders is not null)
        {
            await reminders.CopyAsync(marker, stores).ConfigureAwait(false);
        }

        await states.VerifyAsync(targetLists).ConfigureAwait(false);
        await stores.ReportAsync(cancellationToken).ConfigureAwait(false);
    }

    private void RequireData(bool hasData)
    {
        if (!hasData)
        {
            throw new CopyException(
                CopyProblemKind.EmptySource,
                $"Nothing was copied, because no state of the service '{scope.Copy.ServiceId}' was found in the source. Check "
                    + "the ServiceId, the source's connections and its keys. If the application has only reminders, add all its "
                    + "storages to SkippedStorages.");
        }
    }
}
