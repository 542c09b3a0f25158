namespace Orleans.Doozer.Clustering;

/// <summary>Keeps the register's votes with the other data of the node.</summary>
internal sealed class RecordedVotes(INodeRecords records) : IRegisterStorage
{
    private const string Record = "register";

    public static RegisterVotes? Load(Func<string, byte[]?> getRecord) =>
        getRecord(Record) is { } bytes ? RegisterVotesCodec.Decode(bytes) : null;

    public RegisterVotes? Load() => Load(records.GetRecord);

    public Task SaveAsync(RegisterVotes votes, CancellationToken cancellationToken) =>
        records.PutRecordAsync(Record, RegisterVotesCodec.Encode(votes), cancellationToken);
}
