using System.Globalization;

namespace Orleans.Doozer;

/// <summary>
/// Defines the paths of the Orleans providers: <c>/grain/SERVICE/STORAGE/GRAIN/STATE</c>,
/// <c>/reminder/SERVICE/HASH-GRAIN/NAME</c> and <c>/orleans/CLUSTER</c>. A grain's name is its escaped ID, <c>TYPE%2FKEY</c>.
/// </summary>
internal static class OrleansFiles
{
    public const string States = "/grain";
    public const string Reminders = "/reminder";
    public const string Membership = "/orleans";

    /// <summary>The directory of queued and failed stream events. <see cref="StreamFiles"/> defines its layout.</summary>
    public const string Streams = "/orleans-stream";

    /// <summary>The default directory of the key rings of ASP.NET Core Data Protection.</summary>
    public const string DataProtectionKeys = "/keys";

    /// <summary>The number of hexadecimal digits of the grain's hash in a reminder's path.</summary>
    public const int HashDigits = 8;

    // A name in Orleans can have any length. Five names of this length fit in a path.
    private const int MaxNameLength = 200;
    private const string KeySeparator = "%2F";
    private const string AnyHash = "????????-";
    private const string NameRecordSuffix = DoozerPath.HashMarker + "name";

    // Escaping never puts the marker at the start of a name.
    private const string FencesSuffix = $"/{DoozerPath.HashMarker}unique/fences/";
    private const string RecordsSuffix = $"/{DoozerPath.HashMarker}storage/";

    /// <summary>Gets the value that marks cleared state. No serializer produces it.</summary>
    public static ReadOnlySpan<byte> Tombstone => "(cleared)"u8;

    public static string StorageDirectory(string serviceId, string storage) => $"{States}/{Escape(serviceId)}/{Escape(storage)}";

    public static string StateFile(string storageDirectory, string grain, string state) =>
        $"{storageDirectory}/{Escape(grain)}/{Escape(state)}";

    /// <summary>
    /// Returns the path of the record that holds a state's grain ID and name in full, or null if the path shortens neither. The
    /// record is in the grain's directory, where earlier releases take it for another state, and delete it with the grain.
    /// </summary>
    public static string? FindNameRecord(string statePath)
    {
        if (!statePath.Contains(DoozerPath.HashMarker, StringComparison.Ordinal) || IsNameRecord(statePath))
        {
            return null;
        }

        if (FindStorage(statePath) is not { } storage)
        {
            return null;
        }

        var isShortened = statePath.AsSpan(storage.Length).Contains(DoozerPath.HashMarker, StringComparison.Ordinal);
        return isShortened ? statePath + NameRecordSuffix : null;
    }

    /// <summary>Determines whether a path comes from <see cref="FindNameRecord"/>.</summary>
    public static bool IsNameRecord(string path) =>
        path.EndsWith(NameRecordSuffix, StringComparison.Ordinal) && DoozerPath.IsAtOrBelow(path, States);

    /// <summary>Returns the path of a unique key's fence. It is deeper than a state, so no glob of states matches it.</summary>
    public static string FenceFile(string storageDirectory, uint number) => $"{storageDirectory}{FencesSuffix}{number}";

    /// <summary>Returns the directory of a storage's fences, which exists once a unique key has been used there.</summary>
    public static string FenceDirectory(string storageDirectory) => storageDirectory + FencesSuffix[..^1];

    /// <summary>
    /// Returns the fence that follows a forced rollback or load of a storage's states. Those may give up unique values, which
    /// undoing them would return.
    /// </summary>
    public static string RepairFence(string storageDirectory) => $"{storageDirectory}{FencesSuffix}repair";

    /// <summary>Determines whether a path comes from <see cref="FenceFile"/>.</summary>
    public static bool IsFence(string path) =>
        DoozerPath.IsAtOrBelow(path, States) && path.Contains(FencesSuffix, StringComparison.Ordinal);

    /// <summary>Returns the path of the file which records that a storage encrypts. It is as deep as a fence.</summary>
    public static string EncryptionRecord(string storageDirectory) => $"{storageDirectory}{RecordsSuffix}settings/encrypted";

    /// <summary>Returns the path of the file that has the stored names of a class's members. It is as deep as a fence.</summary>
    public static string MemberRecord(string storageDirectory, string storedClass) =>
        $"{storageDirectory}{RecordsSuffix}members/{Escape(storedClass)}";

    /// <summary>Determines whether a path comes from <see cref="EncryptionRecord"/> or <see cref="MemberRecord"/>.</summary>
    public static bool IsStorageRecord(string path) =>
        DoozerPath.IsAtOrBelow(path, States) && path.Contains(RecordsSuffix, StringComparison.Ordinal);

    /// <summary>Returns the directory of the storage that contains a state, or null for another file.</summary>
    public static string? FindStorage(string path) => FindOwner(path) is null ? null : DoozerPath.Parent(DoozerPath.Parent(path));

    public static string ServiceReminders(string serviceId) => $"{Reminders}/{Escape(serviceId)}";

    public static string GrainReminders(string serviceReminders, uint hash, string grain) =>
        $"{serviceReminders}/{hash:x8}-{Escape(grain)}";

    public static string ReminderFile(string grainReminders, string name) => $"{grainReminders}/{Escape(name)}";

    /// <summary>Parses the hash at the start of the name of a grain's reminder directory.</summary>
    public static bool TryReadHash(ReadOnlySpan<char> name, out uint hash)
    {
        hash = 0;
        return name.Length > HashDigits && name[HashDigits] == '-'
            && uint.TryParse(name[..HashDigits], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out hash);
    }

    /// <summary>Returns the glob of a grain's states in all services and storages.</summary>
    public static string StateGlob(string grain) => $"{States}/*/*/{Escape(grain)}/*";

    /// <summary>Returns the escaped names of the service and the grain that own a state, or null for another file.</summary>
    public static (string Service, string Grain)? FindOwner(string path)
    {
        if (DoozerPath.IsAtOrBelow(path, States) && path.Split('/') is [_, _, var service, _, var grain, _])
        {
            return (service, grain);
        }

        return null;
    }

    /// <summary>Returns the glob of a service's states in all storages, for the grains whose escaped name has a prefix.</summary>
    public static string StateGlob(string escapedService, string grainPrefix) => $"{States}/{escapedService}/*/{grainPrefix}*/*";

    /// <summary>Returns the glob of a grain's reminders in all services.</summary>
    public static string ReminderGlob(string grain) => $"{Reminders}/*/{AnyHash}{Escape(grain)}/*";

    /// <summary>Determines whether a file stands for a cleared state.</summary>
    public static bool IsCleared(string path, ReadOnlySpan<byte> value) =>
        value.SequenceEqual(Tombstone) && DoozerPath.IsAtOrBelow(path, States);

    /// <summary>Determines whether an ephemeral file is a tombstone or its name record, whose lease only makes it expire.</summary>
    public static bool IsLeftByClear(string path, ReadOnlySpan<byte> value) => IsCleared(path, value) || IsNameRecord(path);

    /// <summary>Determines whether a file is the version, a row or a heartbeat of a cluster's membership table.</summary>
    public static bool IsInMembershipTable(string path) =>
        DoozerPath.IsAtOrBelow(path, Membership) && path.Split('/') is [_, _, _, "version"] or [_, _, _, "silo" or "alive", _];

    /// <summary>
    /// Determines whether a file shares transactions with others for a provider's own reasons: an event or its mark, a name
    /// record, a storage's fence, a membership row, or a reminder, whose writes are batched with those of unrelated grains.
    /// </summary>
    public static bool IsBookkeeping(string path)
    {
        if (DoozerPath.IsAtOrBelow(path, States))
        {
            return IsNameRecord(path) || IsFence(path);
        }

        return DoozerPath.IsAtOrBelow(path, Streams) || DoozerPath.IsAtOrBelow(path, Reminders) || IsInMembershipTable(path);
    }

    /// <summary>Determines whether a provider keeps using a file without rewriting it, so that its age means nothing.</summary>
    public static bool IsLongLived(string path)
    {
        if (DoozerPath.IsAtOrBelow(path, Reminders)
            || DoozerPath.IsAtOrBelow(path, Membership)
            || DoozerPath.IsAtOrBelow(path, DataProtectionKeys))
        {
            return true;
        }

        // The marks of a failed batch are older than the batch, and a retry needs them. The silos delete them after it.
        if (DoozerPath.IsAtOrBelow(path, Streams))
        {
            return StreamPath.TryParse(path) is not { IsFailed: true };
        }

        // Orleans prefers a storage that is named after the stream provider, so the grain type counts too.
        return DoozerPath.IsAtOrBelow(path, States)
            && path.Split('/') is [_, _, _, var storage, var grain, ..]
            && (storage == "PubSubStore" || grain.StartsWith("pubsubrendezvous" + KeySeparator, StringComparison.Ordinal));
    }

    /// <summary>
    /// Returns the glob of all states or reminders of a file's grain type, in the same service and storage. Returns null for
    /// another kind of file, and for a grain whose ID was shortened before the end of its type.
    /// </summary>
    public static string? FindTypeGlob(string path)
    {
        var isReminder = DoozerPath.IsAtOrBelow(path, Reminders) && path.AsSpan().Count('/') == 4;
        var isState = DoozerPath.IsAtOrBelow(path, States) && path.AsSpan().Count('/') == 5;
        if (!isReminder && !isState)
        {
            return null;
        }

        var grain = path.AsSpan(0, path.LastIndexOf('/'));
        var parent = grain[..(grain.LastIndexOf('/') + 1)];
        var name = grain[parent.Length..];
        var hash = isReminder ? AnyHash : "";
        var end = name.IndexOf(KeySeparator);
        if (end <= hash.Length || (isReminder && name[hash.Length - 1] != '-'))
        {
            return null;
        }

        return string.Concat(parent, hash, name[hash.Length..end], KeySeparator + "*/*");
    }

    /// <summary>Returns the grain type of a glob from <see cref="FindTypeGlob"/>.</summary>
    public static string TypeOf(string glob)
    {
        var name = glob.Split('/')[^2].Replace(AnyHash, "", StringComparison.Ordinal);
        return DoozerPath.Unescape(name[..name.IndexOf(KeySeparator, StringComparison.Ordinal)]);
    }

    /// <summary>Returns the text of a name that is not shortened. A lone percent sign stands for empty text.</summary>
    public static string Unescape(string name) => name == "%" ? "" : DoozerPath.Unescape(name);

    private static string Escape(string name) => DoozerPath.Escape(name, MaxNameLength);
}
