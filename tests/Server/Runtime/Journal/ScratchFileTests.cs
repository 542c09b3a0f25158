using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Tests.Journal;

public sealed class ScratchFileTests : IDisposable
{
    private readonly ScratchDirectory _directory = new();
    private readonly List<Exception> _failures = [];
    private readonly List<(int Position, byte[] Content)> _records = [];
    private readonly Random _random = new(1);
    private readonly ScratchFile _file;

    public ScratchFileTests() => _file = new(_directory.Path, _failures.Add);

    public void Dispose()
    {
        _file.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void Read_OfRecordsOfAnySizeInAnyOrder_ReturnsThem()
    {
        int[] sizes = [272, 273, 1000, 4096, 40_000];
        for (var round = 0; round < 20; round++)
        {
            Append(_random.GetItems(sizes, _random.Next(1, 12)));

            var reads = _records.TakeLast(20).Concat(_random.GetItems(_records.ToArray(), 20));
            Assert.All(reads, record => Assert.Equal(record.Content, _file.TryRead(record.Position, record.Content.Length)));
        }

        Assert.Empty(_failures);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Read_FileIsDamagedOrTruncated_FailsOnlyTheAffectedRecord(bool truncates)
    {
        Append(1000, 1000);
        Append(1000);
        if (truncates)
        {
            RandomAccess.SetLength(HandleOf(_file), _file.Length - 1);
        }
        else
        {
            RandomAccess.Write(HandleOf(_file), new byte[100], _records[2].Position);
        }

        var read = _records.ConvertAll(record => _file.TryRead(record.Position, record.Content.Length));

        Assert.Equal([_records[0].Content, _records[1].Content, null], read);
        Assert.Single(_failures);
    }

    [Fact]
    public void File_HasTwoEqualRecords_ShowsNeitherThemNorThatTheyAreEqual()
    {
        var record = new byte[10_000];
        var positions = _file.Append([record, record]);
        var stored = new byte[_file.Length];

        Assert.Equal(stored.Length, RandomAccess.Read(HandleOf(_file), stored, fileOffset: 0));

        Assert.Distinct([Start(record, 0), Start(stored, positions[0]), Start(stored, positions[1])]);

        static string Start(byte[] bytes, int position) => Convert.ToHexString(bytes, position, length: 32);
    }

    [Fact]
    public void Read_AfterDisposal_ReturnsNothingAndReportsNoFailure()
    {
        Append(1000, 1000);
        Assert.NotNull(_file.TryRead(_records[0].Position, 1000));

        _file.Dispose();

        Assert.Null(_file.TryRead(_records[1].Position, 1000));
        Assert.Empty(_failures);
    }

    // The file has no name, so it cannot be opened again.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_handle")]
    private static extern ref SafeFileHandle HandleOf(ScratchFile file);

    private void Append(params int[] sizes)
    {
        var contents = Array.ConvertAll(sizes, size => new byte[size]);
        Array.ForEach(contents, _random.NextBytes);
        _records.AddRange(_file.Append(contents).Zip(contents));
    }
}
