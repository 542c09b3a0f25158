using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Where a page starts, after a first one with two files at revision 5.</summary>
public sealed class ReadPositionTests
{
    private readonly ReadPosition _position = new();
    private readonly DoozerEntry[] _files = [FileOf(3), FileOf(4)];

    public ReadPositionTests()
    {
        Assert.Equal(new(null, DoozerRead.Linearizable), _position.Next(At(0)));
        Assert.Equal(_files, Accept(5, _files));
    }

    [Fact]
    public void Page_WasInFlightDuringARemoval_DoesNotReturnItsFileButALaterOneDoes()
    {
        _position.OnRemoved([_files[0].Path], new(9));
        Assert.Empty(Accept(5, _files));

        Assert.Equal(new(_files[1].Path, DoozerRead.AtLeast(new(9))), _position.Next(At(1)));
        Assert.Equal([_files[0]], Accept(9, _files));
        _position.Next(At(1));
        Assert.Empty(Accept(9, _files));
    }

    [Fact]
    public void Page_AllFilesHaveLeft_StartsOverAndIsLinearizableOnceIfOneWasMissing()
    {
        _position.OnRemoved([_files[0].Path], new(9));
        _position.OnMissing(_files[1].Path);

        Assert.Equal(new(null, DoozerRead.Linearizable), _position.Next(At(1)));
        Assert.Equal(new(null, DoozerRead.AtLeast(new(9))), _position.Next(At(1)));
    }

    [Theory]
    [InlineData(1, 5, true)]
    [InlineData(1, 6, false)]
    [InlineData(6, 6, true)]
    public void File_WasRewrittenSinceTheFirstPage_StartsARescan(long name, long revision, bool isAccepted)
    {
        var file = FileOf(name) with { Revision = new(revision) };

        var added = Accept(7, file, FileOf(7));

        Assert.Equal(isAccepted ? 2 : 0, added.Count);
        Assert.Equal(isAccepted ? ReadPosition.RescanInterval : At(1), _position.RescanAt);
    }

    [Fact]
    public void File_IsHeldAndRewritten_OnlyPostponesTheRescan()
    {
        var next = FileOf(7);

        Assert.Equal([next], Accept(7, _files[1] with { Revision = new(6) }, next));
        Assert.Equal(At(1) + ReadPosition.RescanInterval, _position.RescanAt);
    }

    private static DoozerEntry FileOf(long revision) => Batches.File(revision, []);

    private List<DoozerEntry> Accept(long revision, params DoozerEntry[] files) =>
        _position.Accept(new(files, new(revision), HasMore: false), At(1));
}
