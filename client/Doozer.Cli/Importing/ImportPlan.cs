using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Importing;

/// <summary>A file that an import creates or replaces.</summary>
/// <param name="Path">The file.</param>
/// <param name="Value">Its new value.</param>
/// <param name="Old">Its current value; null if it does not exist.</param>
internal sealed record ImportChange(string Path, ByteString Value, ByteString? Old)
{
    /// <summary>The file's revision if the change only encrypts its value, which needs no <c>--overwrite</c>.</summary>
    internal long? EncryptsRevision { get; init; }

    /// <summary>The value of the input, if the import has encrypted it.</summary>
    internal ByteString? Plaintext { get; init; }
}

/// <summary>A file in the store, as an import read it.</summary>
/// <param name="Path">The file.</param>
/// <param name="Value">Its value.</param>
/// <param name="Revision">Its revision.</param>
/// <param name="IsDeletable">False for control files, ephemeral files and files outside the directory.</param>
internal sealed record ExistingFile(string Path, ByteString Value, long Revision, bool IsDeletable)
{
    /// <summary>Whether it has a lease or a deadline. It then differs from every input, which is to be persistent.</summary>
    internal bool IsEphemeral { get; init; }
}

/// <summary>Compares an input file with the store and decides what to write. It does no I/O.</summary>
internal sealed class ImportPlan
{
    private readonly ImportFile file;
    private readonly string prefix;
    private readonly Dictionary<string, ExistingFile> stored = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ImportEntry> targets = new(StringComparer.Ordinal);
    private readonly List<(int Line, string Text)> problems;
    private readonly FeatureFlags? _flags;
    private readonly ImportSecrets _secrets;

    /// <param name="file">The input.</param>
    /// <param name="prefix">The directory to import into.</param>
    /// <param name="existing">The files in and above <see cref="ScopeOf"/>.</param>
    /// <param name="valueBytesMax">The cluster's limit for a value.</param>
    /// <param name="prune">Whether to delete the files below the prefix that the input does not have.</param>
    /// <param name="secrets">The keys, and the files to encrypt.</param>
    internal ImportPlan(
        ImportFile file, string prefix, IEnumerable<ExistingFile> existing, int valueBytesMax, bool prune, ImportSecrets secrets)
    {
        _secrets = secrets;
        (this.file, this.prefix, problems) = (file, prefix, [.. file.Problems]);
        foreach (ExistingFile one in existing)
        {
            stored[one.Path] = one;
        }

        prune &= !file.HasUnknownKeys;
        if (file.HoldsSettings)
        {
            var settings = StoredSettings.Select(path => (SettingFormat.KeyOf(prefix, path), stored[path].Value));
            _flags = new(file, settings, prune, (key, value) => secrets.Decode(SettingFormat.PathOf(prefix, key), value));
        }

        PlaceEntries(valueBytesMax);
        FindDeletions(prune);
        FindOverlaps();
        foreach ((string path, ImportEntry entry) in targets)
        {
            ExistingFile? old = stored.GetValueOrDefault(path);
            if (secrets.IsSecret(path, old?.Value) || ImportSecrets.IsEncrypted(entry.Value))
            {
                PlanSecret(path, entry, valueBytesMax);
            }
            else if (old is null || old.IsEphemeral || !IsSame(old.Value, entry.Value))
            {
                Changes.Add(new(path, entry.Value, old?.Value));
            }
        }

        foreach (string pattern in secrets.FindUnused(targets.Keys))
        {
            problems.Add((0, $"--encrypt '{pattern}' matches no key of the input; write a path such as 'ConnectionStrings/**'"));
        }
    }

    /// <summary>Every reason why the file cannot be imported, in the order of its lines.</summary>
    internal IReadOnlyList<string> Problems =>
        [.. problems.OrderBy(problem => problem.Line).Select(problem => problem.Text).Distinct()];

    internal List<ImportChange> Changes { get; } = [];

    /// <summary>The files to delete, because their setting is null, their feature flag is replaced, or they are pruned.</summary>
    internal List<ExistingFile> Deletions { get; } = [];

    /// <summary>Whether the plan deletes every stored file that an import can delete.</summary>
    internal bool DeletesAll => Deletions.Count > 0 && !stored.Values.Any(old => old.IsDeletable);

    /// <summary>Stored files that are kept because their key is skipped.</summary>
    internal List<string> Spared { get; } = [];

    /// <summary>The number of keys that already have their value.</summary>
    internal int Unchanged => targets.Count - Changes.Count;

    /// <summary>Stored files that the input does not mention, such as the tail of a list that became shorter.</summary>
    internal IEnumerable<string> Leftovers =>
        stored.Keys.Where(path => !targets.ContainsKey(path) && !TreeFile.IsControl(path)).Except(Spared);

    /// <summary>The files of the input and the kept files that are not encrypted after the import.</summary>
    internal IEnumerable<string> PlaintextPaths
    {
        get
        {
            Dictionary<string, ByteString> values = stored.Values.ToDictionary(old => old.Path, old => old.Value);
            Changes.ForEach(change => values[change.Path] = change.Value);
            return values.Keys.Where(path => !ImportSecrets.IsEncrypted(values[path])).Order(StringComparer.Ordinal);
        }
    }

    private IEnumerable<string> StoredSettings =>
        file.HoldsSettings ? stored.Keys.Where(path => IsBelow(prefix, path)).Order(StringComparer.Ordinal) : [];

    /// <summary>
    /// Returns the deepest directory that holds everything the plan depends on, so that an access token needs no more.
    /// </summary>
    internal static string ScopeOf(ImportFile file, string prefix)
    {
        string? scope = null;
        IEnumerable<string> exportedPaths = file.HoldsSettings
            ? []
            : file.Entries.Select(entry => ExportedPathOf(prefix, entry.Key)).OfType<string>();
        foreach (string path in exportedPaths)
        {
            scope ??= DoozerPath.Parent(path);
            while (!IsBelow(scope, path))
            {
                scope = DoozerPath.Parent(scope);
            }
        }

        return DoozerPath.IsValid(scope) ? scope : prefix;
    }

    /// <summary>Determines whether a path has an ephemeral file.</summary>
    internal bool IsEphemeral(string path) => stored.GetValueOrDefault(path) is { IsEphemeral: true };

    /// <summary>Determines whether the input has a value for a path.</summary>
    internal bool Imports(string path) => targets.ContainsKey(path);

    /// <summary>
    /// Returns the writes in their order. Files that are in the way of a new one are deleted first and all others last, so that
    /// an import of several transactions lacks as few settings as possible in between.
    /// </summary>
    internal List<TreeEdit> ToEdits(bool overwrite)
    {
        HashSet<string> newDirectories = [.. Changes.SelectMany(change => TreeFile.AncestorsOf(change.Path))];
        HashSet<string> oldDirectories = [.. Deletions.SelectMany(old => TreeFile.AncestorsOf(old.Path))];
        ILookup<bool, TreeEdit> deletions = Deletions.ToLookup(
            old => newDirectories.Contains(old.Path) || TreeFile.AncestorsOf(old.Path).Any(targets.ContainsKey),
            old => new TreeEdit(old.Path, null, old.Revision));

        IEnumerable<TreeEdit> writes = Changes.Select(change => new TreeEdit(change.Path, change.Value, ConditionOf(change)));
        return [.. deletions[true], .. writes, .. deletions[false]];

        long? ConditionOf(ImportChange change)
        {
            // A path that is still a directory when the conditions are checked does not count as missing.
            if (overwrite || oldDirectories.Contains(change.Path))
            {
                return null;
            }

            return change.EncryptsRevision ?? DoozerRevision.Missing;
        }
    }

    private static bool IsBelow(string directory, string path) =>
        directory == DoozerPath.Root
        || (path.StartsWith(directory, StringComparison.Ordinal) && path.AsSpan(directory.Length) is ['/', ..]);

    /// <summary>Returns the path for a key of etcd or Consul, or null if a part of the key is empty.</summary>
    private static string? ExportedPathOf(string prefix, string key)
    {
        string[] names = (key.StartsWith('/') ? key[1..] : key).Split('/');
        return names.Contains("")
            ? null
            : DoozerPath.Combine(prefix, string.Join('/', names.Select(name => DoozerPath.Escape(name))));
    }

    private static IEnumerable<string> SelfAndSectionsOf(string key)
    {
        for (int end = key.Length; end > 0; end = key.LastIndexOf(SettingFormat.KeyDelimiter, end - 1))
        {
            yield return key[..end];
        }
    }

    private string StoredKeyOf(string key) => _flags?.StoredKeyOf(key) ?? key;

    private void PlaceEntries(int valueBytesMax)
    {
        // A setting may already be stored under another spelling. Writing a second file for it could leave the old value in
        // effect.
        var paths = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (string path in StoredSettings)
        {
            paths[SettingFormat.KeyOf(prefix, path)] = path;
        }

        foreach (ImportEntry entry in file.Entries.Where(entry => _flags?.Omits(entry) != true))
        {
            string key = StoredKeyOf(entry.Key);
            string? path = null;
            if (!file.HoldsSettings)
            {
                path = ExportedPathOf(prefix, entry.Key);
            }
            else if (key.Length > 0 && !paths.TryGetValue(key, out path))
            {
                paths[key] = path = SettingFormat.PathOf(prefix, key);
            }

            string? problem = path is null ? "has an empty name in it (as in 'a//b' or 'a/'); rename it"
                : DoozerPath.Describe(path) is { } invalid ? $"is not a valid path: {invalid}"
                : TreeFile.IsControl(path) ? "would be written to /ctl, which is reserved for the cluster; use --prefix"
                : null;
            problem ??= targets.TryAdd(path!, entry) ? null : $"is the same key as {Name(targets[path!])}; remove one";
            int size = entry.Value.Length;
            problem ??= size > valueBytesMax ? $"has a value of {size} bytes; the cluster's limit is {valueBytesMax}" : null;
            if (problem is not null)
            {
                Reject(entry, problem);
            }
        }
    }

    /// <summary>Moves the files to delete out of the stored ones, so that they overlap with nothing.</summary>
    private void FindDeletions(bool prune)
    {
        var nulls = new HashSet<string>(file.NullKeys.Select(StoredKeyOf), StringComparer.OrdinalIgnoreCase);
        HashSet<string?> skipped = file.HoldsSettings
            ? new(file.SkippedKeys.Select(StoredKeyOf), StringComparer.OrdinalIgnoreCase)
            : new(file.SkippedKeys.Select(key => ExportedPathOf(prefix, key)), StringComparer.Ordinal);
        foreach (ExistingFile old in stored.Values.Where(old => old.IsDeletable && !targets.ContainsKey(old.Path)))
        {
            string key = SettingFormat.KeyOf(prefix, old.Path);
            if (file.HoldsSettings ? SelfAndSectionsOf(key).Any(skipped.Contains) : skipped.Contains(old.Path))
            {
                Spared.Add(old.Path);
            }
            else if (prune || nulls.Contains(key) || _flags?.Replaces(key) == true)
            {
                Deletions.Add(old);
            }
        }

        Deletions.ForEach(old => stored.Remove(old.Path));
    }

    /// <summary>Finds each path that would have to be both a file and a directory.</summary>
    private void FindOverlaps()
    {
        var reported = new HashSet<string>(StringComparer.Ordinal);
        foreach ((string path, ImportEntry entry) in targets)
        {
            foreach (string directory in TreeFile.AncestorsOf(path))
            {
                if (targets.TryGetValue(directory, out ImportEntry? parent) && reported.Add(directory))
                {
                    Reject(
                        parent,
                        $"has a value and also keys below it, such as {Name(entry)}; "
                        + $"{directory} cannot be both a file and a directory");
                }
                else if (parent is null && stored.ContainsKey(directory) && reported.Add(directory))
                {
                    Reject(
                        entry,
                        $"needs the directory {directory}, which is a file in the cluster; "
                        + "delete that file or use another --prefix");
                }
            }
        }

        foreach (string directory in stored.Keys.SelectMany(TreeFile.AncestorsOf))
        {
            if (targets.TryGetValue(directory, out ImportEntry? entry) && reported.Add(directory))
            {
                Reject(
                    entry,
                    $"would be the file {directory}, which is a directory in the cluster; delete it or use another --prefix");
            }
        }
    }

    private void PlanSecret(string path, ImportEntry entry, int valueBytesMax)
    {
        try
        {
            ExistingFile? old = stored.GetValueOrDefault(path);
            bool isSame = old is { IsEphemeral: false } && HasSamePlaintext(path, old.Value, entry.Value);
            if (isSame && ImportSecrets.IsEncrypted(old!.Value))
            {
                return;
            }

            ByteString value = _secrets.Encrypt(path, entry.Value);
            if (value.Length > valueBytesMax)
            {
                Reject(entry, $"has {value.Length} bytes when it is encrypted; the cluster's limit is {valueBytesMax}");
            }

            Changes.Add(new(path, value, old?.Value)
            {
                EncryptsRevision = isSame ? old!.Revision : null,
                Plaintext = ImportSecrets.IsEncrypted(entry.Value) ? null : entry.Value,
            });
        }
        catch (ValueCodecException exception)
        {
            Reject(entry, $"cannot be imported: {exception.Message}");
        }
    }

    private bool HasSamePlaintext(string path, ByteString old, ByteString value)
    {
        if (IsSame(old, value))
        {
            return true;
        }

        return !_secrets.IsOpaque(path, old, value) && IsSame(_secrets.Decode(path, old), _secrets.Decode(path, value));
    }

    private bool IsSame(ByteString old, ByteString value) =>
        old == value || (file.HoldsSettings && SettingFormat.TextOf(old.Memory) == SettingFormat.TextOf(value.Memory));

    private void Reject(ImportEntry entry, string problem) =>
        problems.Add((entry.Line, ImportFile.Describe(entry.Line, entry.Key, problem)));

    private static string Name(ImportEntry entry) => $"'{ServerError.Printable(entry.Key)}' on line {entry.Line}";
}
