using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Tests.Access;

public sealed class AuditRecordTests : IDisposable
{
    private static readonly DoozerWrite Control = new(WriteKind.Set, "/ctl/a");
    private readonly LogLines _log = new();
    private readonly FakeTimeProvider _time = new();
    private readonly AuditTrail _audit;

    public AuditRecordTests() => _audit = new(_log, _time);

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(DoozerErrorCode.None, true, "^admin .* 7: Set /ctl/a$")]
    [InlineData(DoozerErrorCode.RevisionMismatch, true, "^admin .* 7: Delete /ctl/b$")]
    [InlineData(DoozerErrorCode.RevisionMismatch, false, "^admin .* RevisionMismatch: Set /ctl/a$")]
    [InlineData(DoozerErrorCode.IsDirectory, true, "^admin .* IsDirectory: Set /ctl/a$")]
    public void Write_OfControlFiles_IsRecordedWithTheBranchThatRanOrItsError(DoozerErrorCode error, bool hasElse, string record)
    {
        Record(new([], [new(WriteKind.Set, "/data")], []));
        Record(new([], [Control], hasElse ? [new(WriteKind.Delete, "/ctl/b")] : []), error);

        Assert.Matches(record, Assert.Single(_log.All));
    }

    [Fact]
    public void Write_ControlFileFollowsAnother_IsRecorded()
    {
        Record(new([], [new(WriteKind.Set, "/data"), Control], []));

        Assert.EndsWith("Set /data, Set /ctl/a", Assert.Single(_log.All), StringComparison.Ordinal);
    }

    [Fact]
    public void Records_OfManyClients_AreLimitedForEachClient()
    {
        for (var client = 0; client < 200; client++)
        {
            _audit.Refused($"{client}", "a wrong secret");
            _audit.RecordWrite(new(default, new([], [Control], []), By: $"{client}"), new(DoozerErrorCode.None, null, new(7), 1));
        }

        // Names are hashed, so a few clients may share a limit.
        Assert.InRange(_log.All.Count(), 350, 400);
    }

    [Fact]
    public void Records_LevelIsWarning_AreOnlyTheDenials()
    {
        using var loggers = LoggerFactory.Create(logging => logging.AddProvider(_log).SetMinimumLevel(LogLevel.Warning));
        var audit = new AuditTrail(loggers, _time);

        audit.RecordWrite(new(default, new([], [Control], []), By: "admin"), new(DoozerErrorCode.None, null, new(7), 1));
        audit.Refused("guest", "a wrong secret");

        Assert.Equal("guest was refused: a wrong secret", Assert.Single(_log.All));
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(11, true)]
    public void Write_OfManyFiles_NamesTenOfThem(int files, bool isShortened)
    {
        Record(new([], [.. Enumerable.Repeat(Control, files)], []));

        var line = Assert.Single(_log.All);
        Assert.Equal(10, line.AsSpan().Count(Control.Path));
        Assert.Equal(isShortened, !line.EndsWith(Control.Path, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false, 100)]
    [InlineData(true, 5)]
    public async Task Records_AboveTheLimitOfAMinute_AreCountedAtItsEnd(bool isDenial, int limit)
    {
        Action record = isDenial ? () => _audit.Refused("admin", "a wrong secret") : () => Record(new([], [Control], []));
        record();
        _time.Advance(TimeSpan.FromSeconds(59));
        for (var i = 1; i < limit + 42; i++)
        {
            record();
        }

        Assert.Equal(limit, _log.All.Count());
        _time.Advance(TimeSpan.FromSeconds(1));
        await _log.UntilAsync(line => line.Contains(" 42 ", StringComparison.Ordinal));
        record();
        Assert.Equal(limit + 2, _log.All.Count());
    }

    private void Record(DoozerTransaction transaction, DoozerErrorCode error = DoozerErrorCode.None) =>
        _audit.RecordWrite(new(default, transaction, By: "admin"), new(error, null, new(7), 1));
}
