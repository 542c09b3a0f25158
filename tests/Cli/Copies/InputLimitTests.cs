using System.Text;
using Doozer.Cli.Copies;
using Doozer.Cli.Tests.Support;
using Doozer.Cli.Verbs;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests that <c>load</c> and <c>txn</c> stop reading at their limits.</summary>
public sealed class InputLimitTests : GatewayTest
{
    private const int MiB = 1 << 20;

    [Theory]
    [InlineData("/x ", "a", 100, 65, "line 1: the line is longer than the limit of 64 MiB")]
    [InlineData("/x ", "a", 1_000, 65, "line 1: the line is longer than the limit of 64 MiB")]
    [InlineData("/x 1\n", "garbage\n", 100, 1, "line 2: expected a path")]
    [InlineData("/x 1\n", "garbage\n", 1_000, 1, "line 2: expected a path")]
    public void Load_InvalidLine_StopsReadingThere(string start, string rest, long inputMiB, long readMiB, string error)
    {
        using var input = new RepeatingStream(start, rest, inputMiB * MiB);

        CommandException refusal = Assert.Throws<CommandException>(() => TreeText.Parse(input));

        Assert.StartsWith(error, refusal.Message, StringComparison.Ordinal);
        Assert.InRange(input.Position, 0, readMiB * MiB);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("/x ", @"\xff", 257, "64 MiB")]
    [InlineData("", "# This comment has no effect, but it counts toward the limit of the input.\n", 1_025, "1 GiB")]
    public void Load_EndlessInput_StopsAtALimit(string start, string rest, long readMiB, string limit)
    {
        using var input = new RepeatingStream(start, rest, long.MaxValue);

        CommandException refusal = Assert.Throws<CommandException>(() => TreeText.Parse(input));

        Assert.Contains(limit, refusal.Message, StringComparison.Ordinal);
        Assert.InRange(input.Position, (readMiB - 2) * MiB, readMiB * MiB);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Load_CharactersSpanTheBlocksOfTheInput_KeepsThem(string encoding)
    {
        Encoding format = Encoding.GetEncoding(encoding);
        string value = string.Concat(Enumerable.Repeat("🙂ä", 100_000));
        using var input = new MemoryStream([.. format.GetPreamble(), .. format.GetBytes($"/a {value}\r\n/b {value}\r\n")]);

        Assert.Equal([value, value], TreeText.Parse(input).Files.Select(file => file.Value.ToStringUtf8()));
    }

    [Theory]
    [InlineData(100, 1, 1)]
    [InlineData(1_000, 1, 1)]
    [InlineData(10, 10, 64)]
    [InlineData(10, 100, 64)]
    public void Transaction_FilesExceedTheLimit_AreNotBuffered(long fileMiB, int files, long allocatedMiB)
    {
        using var directory = new ScratchDirectory();
        string name = directory.Below("large");
        using (FileStream file = File.Create(name))
        {
            file.SetLength(fileMiB * MiB);
        }

        ByteString text = ByteString.CopyFromUtf8(string.Concat(Enumerable.Repeat($"set-file /x {name}\n", files)));
        long before = GC.GetAllocatedBytesForCurrentThread();

        CommandException refusal = Assert.Throws<CommandException>(() => TransactionText.Parse(text));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, allocatedMiB * MiB);
        Assert.Contains("longer than 64 MiB", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DoozerTransaction.MaxParts, 0, "")]
    [InlineData(100_000, 2, "Error: line 129")]
    public async Task Transaction_ManyStatements_IsRefusedAtTheFirstBeyondTheLimit(int statements, int exitCode, string error)
    {
        string text = string.Concat(Enumerable.Repeat("del /x\n", statements));

        CommandResult result = await CommandRun.WithInputAsync(text, "-a", Uri, "txn");

        Assert.Equal(exitCode, result.ExitCode);
        Assert.StartsWith(error, result.Error, StringComparison.Ordinal);
    }

    /// <summary>A pipe with one text, and then repetitions of another. Its position counts the bytes that were read.</summary>
    private sealed class RepeatingStream(string start, string rest, long length) : Stream
    {
        private readonly byte[] _repeated = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(rest, 4096)));
        private ReadOnlyMemory<byte> _next = Encoding.UTF8.GetBytes(start);

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get; set; }

        public override int Read(byte[] buffer, int offset, int count)
        {
            if (_next.IsEmpty)
            {
                _next = _repeated;
            }

            int read = (int)Math.Min(Math.Min(count, _next.Length), length - Position);
            _next[..read].CopyTo(buffer.AsMemory(offset));
            _next = _next[read..];
            Position += read;
            return read;
        }

        public override void Flush() => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
