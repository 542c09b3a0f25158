using System.Globalization;

namespace Doozer.Silo.Tests;

public sealed class QueuedLogTests
{
    [Fact]
    public async Task WriteLine_DestinationIsStalled_DropsCountsAndMarksTheGap()
    {
        const int Kept = 512;
        using var reading = new ManualResetEventSlim();
        using var destination = new Destination(_ => reading.Wait());
        using var log = new QueuedLog(destination) { NewLine = "\n" };
        var lines = Enumerable.Range(0, Kept + 30)
            .Select(line => $"{line}".PadRight((QueuedLog.MaxCharacters / Kept) - 1)).ToList();

        await Task.Run(() => lines.ForEach(log.WriteLine)).WaitAsync(TestTimes.Hang);

        Assert.False(log.Drain(TimeSpan.FromMilliseconds(1)));
        Assert.Equal(30, log.DroppedLines);
        reading.Set();
        Assert.True(log.Drain(TestTimes.Hang));
        await log.WriteLineAsync("later");
        Assert.True(log.Drain(TestTimes.Hang));
        var written = destination.ToString().Split('\n');
        Assert.Equal([.. lines[..Kept], written[Kept], "later", ""], written);
        Assert.Matches("^doozerd: 30 .*dropped.*standard error", written[Kept]);
    }

    [Fact]
    public void Write_DestinationFails_CountsTheLinesAndContinues()
    {
        using var destination = new Destination(text =>
        {
            if (text != "three\n")
            {
                throw new IOException("No space left on device");
            }
        });
        using var log = new QueuedLog(destination);

        log.Write("one\ntwo\n");
        log.Write("three\n");

        Assert.True(log.Drain(TestTimes.Hang));
        Assert.Equal((2, "three\n"), (log.DroppedLines, destination.ToString()));
    }

    private sealed class Destination(Action<string?> beforeWrite) : StringWriter(CultureInfo.InvariantCulture)
    {
        public override void Write(string? value)
        {
            beforeWrite(value);
            base.Write(value);
        }
    }
}
