namespace Orleans.Doozer;

/// <summary>Writes the name record of a state with a shortened path, unless the caller has, or only the record is refused.</summary>
internal sealed class NameRecordPart(EtagPart etag, ValueCodec codec) : WritePart
{
    private bool _isSent;
    private bool _isOmitted;

    /// <summary>Gets whether the store has the record once the last attempt has succeeded.</summary>
    public bool IsRecorded => _isSent || etag.HasNameRecord;

    public override ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        _isSent = false;
        if (!_isOmitted && !etag.HasNameRecord && NameRecord.Create(etag.State, codec, etag.Encrypts) is { } record)
        {
            draft.AddStorageWrite(new(WriteKind.Set, record.Path, record.Value));
            _isSent = true;
        }

        return default;
    }

    public override bool RecoverFromRefusal(DoozerException refusal)
    {
        if (!_isSent || !NameRecord.MayCause(refusal))
        {
            return false;
        }

        _isOmitted = true;
        return true;
    }
}
