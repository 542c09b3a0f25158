extern alias doozerd;

using System.Globalization;
using doozerd::Doozer.Silo;

namespace Orleans.Doozer.SystemTests;

public sealed class CompilerThreadTests
{
    [Fact]
    public void Lengthen_AThreadOfThisProcess_IsFoundByItsNameAndGetsLongSlices()
    {
        using var done = new ManualResetEventSlim();
        using var runs = new ManualResetEventSlim();
        new Thread(() =>
        {
            runs.Set();
            done.Wait();
        })
        { Name = "held back", IsBackground = true }.Start();
        runs.Wait();

        var task = CompilerThread.Find("held back");

        Assert.Null(CompilerThread.Find("nobody"));
        Assert.Equal(OperatingSystem.IsLinux(), task is not null && CompilerThread.Lengthen(int.Parse(Path.GetFileName(task), CultureInfo.InvariantCulture)));
        if (Environment.OSVersion.Version >= new Version(6, 12) && File.Exists($"{task}/sched"))
        {
            Assert.Matches(@"se\.slice\s+:\s+100000000\n", File.ReadAllText($"{task}/sched"));
        }

        done.Set();
    }
}
