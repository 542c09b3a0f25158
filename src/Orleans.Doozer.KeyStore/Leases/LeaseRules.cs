namespace Orleans.Doozer.KeyStore;

/// <summary>The rules for writing lease files, attaching files to leases, and giving files a deadline.</summary>
internal static class LeaseRules
{
    /// <summary>Whether the leases allow a file to be written.</summary>
    /// <param name="view">The files, with the transaction's earlier changes.</param>
    /// <param name="write">The write. A TTL in its lease is replaced with the deadline.</param>
    /// <param name="path">The file's path.</param>
    /// <param name="leases">The leases before the transaction.</param>
    /// <param name="timeMs">The store's time.</param>
    public static DoozerErrorCode Check(StoreView view, ref DoozerWrite write, string path, LeaseTable leases, long timeMs)
    {
        if (LeaseId.IsBelowDirectory(path))
        {
            return CheckGrant(view, write, path);
        }

        if (write.Lease.IsNone)
        {
            return DoozerErrorCode.None;
        }

        // The lease is looked up in the view, because the same transaction may have granted it.
        if (view.Get(write.Lease.Path).Revision.IsFile)
        {
            return leases.CountFiles(write.Lease) >= LeaseId.MaxFiles ? DoozerErrorCode.LimitExceeded : DoozerErrorCode.None;
        }

        if (!IsExpiry(view, write.Lease))
        {
            return DoozerErrorCode.LeaseEnded;
        }

        write = write with { Lease = Expiry.Resolve(write.Lease, timeMs) };
        return Expiry.TimeOf(write.Lease) > timeMs ? DoozerErrorCode.None : DoozerErrorCode.LeaseEnded;
    }

    /// <summary>
    /// Rejects the leader's deletion of an expiring file before its deadline. The leader's clock may have been set back between
    /// planning the deletion and stamping its batch.
    /// </summary>
    public static DoozerErrorCode CheckDelete(DoozerWrite write, bool byNode, long timeMs)
    {
        var isEarly = byNode && Expiry.Contains(write.Lease) && timeMs < Expiry.TimeOf(write.Lease);
        return isEarly ? DoozerErrorCode.BadLease : DoozerErrorCode.None;
    }

    /// <summary>Returns a file's lease after an addition, which changes it only if the write names another.</summary>
    public static LeaseId AfterAddition(StoreView view, LeaseId current, LeaseId written)
    {
        var keeps = written.IsNone && !current.IsNone && StoreFormat.Of(view) >= StoreFormat.AddKeepsLease;
        return keeps ? current : written;
    }

    private static DoozerErrorCode CheckGrant(StoreView view, DoozerWrite write, string path)
    {
        // Any other file in this directory would be a lease that can never be revoked.
        if (!LeaseId.TryParsePath(path, out var id))
        {
            return DoozerErrorCode.BadPath;
        }

        // A lease with the ID of a TTL would take the expiring files of other clients.
        var isValid = write.Lease.IsNone && LeaseFile.TryReadTime(write.Value.Span, out _) && !IsExpiry(view, id);
        return isValid ? DoozerErrorCode.None : DoozerErrorCode.BadLease;
    }

    private static bool IsExpiry(StoreView view, LeaseId id) =>
        Expiry.Contains(id) && StoreFormat.Of(view) >= StoreFormat.ExpiringFiles;
}
