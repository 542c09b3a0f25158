using Doozer.Silo.Native;

namespace Doozer.Silo.Tests;

public sealed class ExecutablePagesTests
{
    private const string Program = "/opt/my tools/doozerd";

    [Theory]
    [InlineData("r--p", Program, 4, 0)]
    [InlineData("r--p", Program, 0, 4)]
    [InlineData("rw-p", Program, 0, 0)]
    [InlineData("r--s", Program, 0, 0)]
    [InlineData("r-xp", Program + ".so", 0, 0)]
    [InlineData("r--p", "", 0, 0)]
    public void Mappings_OneMayHaveDataOfItsOwn_ListOnlyItsNeighbors(string access, string file, int anonymous, int swapped)
    {
        string[] mappings =
        [
            .. Describe("1000-2000", "r-xp", Program, anonymous: 0, swapped: 0),
            .. Describe("2000-3000", access, file, anonymous, swapped),
            .. Describe("3000-a000", "r--p", Program, anonymous: 0, swapped: 0),
        ];

        Assert.Equal([(0x1000u, 0x2000u), (0x3000u, 0xa000u)], ExecutablePages.FindUnchanged(mappings, Program));
    }

    [Theory]
    [InlineData("Rss:", "Rss: 0 kB")]
    [InlineData("Anonymous:", "Size: 4 kB")]
    public void Mappings_AnEmulatorDoesNotCountThePages_ListNothing(string counter, string replacement)
    {
        var mappings = Describe("1000-2000", "r--p", Program, anonymous: 0, swapped: 0)
            .Select(line => line.StartsWith(counter, StringComparison.Ordinal) ? replacement : line);

        Assert.Empty(ExecutablePages.FindUnchanged(mappings, Program));
    }

    private static string[] Describe(string range, string access, string file, int anonymous, int swapped) =>
    [
        $"{range} {access} 00000000 fe:00 4711                       {file}",
        "Rss:                   4 kB",
        $"Anonymous:             {anonymous} kB",
        $"Swap:                  {swapped} kB",
        "VmFlags: rd ex mr mw me ",
    ];
}
