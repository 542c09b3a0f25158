namespace Orleans.Doozer.KeyStore;

/// <summary>The rules for writing lease files and attaching files to leases.</summary>
internal static class LeaseRules
{
    /// <summary>
    /// The maximum number of files attached to one lease. They are deleted in one step, which blocks all writes.
    /// </summary>
    public const int MaxFiles = 10_000;

    /// <summary>Whether the leases allow a file to be written.</summary>
    public static DoozerErrorCode Check(StoreView view, DoozerWrite write, string path, LeaseTable leases)
    {
        if (LeaseId.IsBelowDirectory(path))
        {
            // Any other file in this directory would be a lease that can never be revoked.
            return !LeaseId.TryParsePath(path, out _) ? DoozerErrorCode.BadPath
                : !write.Lease.IsNone || !LeaseFile.TryReadTime(write.Value.Span, out _) ? DoozerErrorCode.BadLease
                : DoozerErrorCode.None;
        }

        // The lease is looked up in the view, because the same transaction may have granted it.
        return write.Lease switch
        {
            { IsNone: true } => DoozerErrorCode.None,
            var lease when !view.Get(lease.Path).Revision.IsFile => DoozerErrorCode.LeaseEnded,
            var lease when leases.CountFiles(lease) >= MaxFiles => DoozerErrorCode.LimitExceeded,
            _ => DoozerErrorCode.None,
        };
    }
}
