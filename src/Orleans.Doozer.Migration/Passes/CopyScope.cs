namespace Orleans.Doozer;

/// <summary>Decides which storages a pass copies. It leaves none out unless the caller has named it.</summary>
internal sealed class CopyScope(ProviderCopy copy, ProviderHost source, ProviderHost target)
{
    public ProviderCopy Copy => copy;

    public ProviderHost Source => source;

    public ProviderHost Target => target;

    public DeclaredStates Declared { get; } = new(source, copy);

    public IReadOnlyList<string> Storages { get; } =
        [.. source.StorageNames.Union(target.StorageNames).Except(copy.SkippedStorages)];

    /// <summary>Gets the storage that has the marker. The choice is the same in both directions.</summary>
    public string MarkerStorage => MarkerFormat.OrderStorages(Storages.Count > 0 ? Storages : target.StorageNames).First();

    /// <summary>Opens the storages. Returns false after it has reported an incomplete configuration.</summary>
    public async Task<bool> OpenAsync(PassLog log, CancellationToken cancellationToken)
    {
        Report(log, FindMissingProviders(source).Concat(FindMissingProviders(target)).Concat(FindForgottenStorages()));
        if (log.ProblemCount > 0)
        {
            return false;
        }

        foreach (var storage in Storages)
        {
            await source.OpenStorageAsync(storage, cancellationToken).ConfigureAwait(false);
            log.CountStates(storage, default);
        }

        foreach (var storage in Storages.Union([MarkerStorage]))
        {
            await target.OpenStorageAsync(storage, cancellationToken).ConfigureAwait(false);
        }

        Report(log, FindMissingKeys(source).Concat(FindMissingKeys(target)));
        return log.ProblemCount == 0;
    }

    /// <summary>Groups a side's storages by their list of keys. The group of Doozer's storages has the key null.</summary>
    public IEnumerable<IGrouping<StateKeys?, string>> GroupByList(ProviderHost side) =>
        Storages.GroupBy(storage => side[storage].Doozer is null ? side.Side.Keys[storage] : null);

    private static void Report(PassLog log, IEnumerable<string> problems)
    {
        foreach (var problem in problems)
        {
            log.Problem(CopyProblemKind.Configuration, problem);
        }
    }

    private IEnumerable<string> FindMissingProviders(ProviderHost side)
    {
        if (!side.HasMembership)
        {
            yield return $"The {side.Role} has no membership provider, which shows whether its silos run. Add that of its silos.";
        }

        if (!side.HasReminders && !copy.SkipReminders)
        {
            yield return $"The {side.Role} has no reminder provider. Add it, or set SkipReminders.";
        }

        foreach (var storage in Storages.Except(side.StorageNames))
        {
            yield return $"The {side.Role} has no grain storage '{storage}'. Add it, or add its name to SkippedStorages.";
        }
    }

    private IEnumerable<string> FindForgottenStorages()
    {
        var known = Storages.Union(copy.SkippedStorages).ToHashSet();
        foreach (var (storage, user) in Declared.FindStorages().Where(each => !known.Contains(each.Storage)))
        {
            yield return $"Neither side has the grain storage '{storage}', which {user} uses. Add it to both sides, or add its "
                + "name to SkippedStorages.";
        }

        if (Storages.Count == 0 && target.StorageNames.Count == 0)
        {
            yield return "The target has no grain storage, but the copy keeps its marker in one. Add a grain storage.";
        }
    }

    private IEnumerable<string> FindMissingKeys(ProviderHost side) =>
        from storage in Storages
        where side[storage].Doozer is null && !side.Side.Keys.ContainsKey(storage)
        select $"The {side.Role}'s storage '{storage}' cannot list its states. Set Keys[\"{storage}\"] of that side.";
}
