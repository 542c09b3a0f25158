using System.Text.Json.Nodes;
using Doozer.Cli.Tests.Support;

namespace Doozer.Cli.Tests;

public sealed class DuTests : GatewayTest
{
    [Fact]
    public async Task Du_MoreEntriesThanTheLimit_PrintsTheLargestAndSumsTheOthers()
    {
        Store.Set("/d/a/1", new('x', 94));
        Store.Set("/d/a/2", new('x', 194));
        Store.Set("/d/ab", new('x', 595));
        Store.Set("/d/c", new('x', 96));

        Assert.Equal(
            [
                " SIZE  SHARE  FILES  PATH",
                " 600B    60%      1  /d/ab",
                " 300B    30%      2  /d/a/",
                " 100B    10%      1  others",
                "1000B   100%      4  total",
                "",
            ],
            (await RunAsync("du", "/d/", "--limit", "2")).Output.Split('\n'));
    }

    [Theory]
    [InlineData("/grain", "/grain/s/D/cart%2F*/* 2 cart", "/grain/s/D/a%601%2F*/* 1 a`1", "/grain/s 1 ")]
    [InlineData("/grain/s/D/cart%2F*/*", "/grain/s/D/cart%2F2%2Fx 1 ", "/grain/s/D/cart%2F1 1 ")]
    [InlineData("/grain/s/D/cart%2F1", "/grain/s/D/cart%2F1/state 1 ")]
    [InlineData("/grain/s/D/cart%2F1/state", "/grain/s/D/cart%2F1/state 1 ")]
    [InlineData("/reminder/s", "/reminder/s/????????-cart%2F*/* 2 cart", "/reminder/s/changed 1 ")]
    [InlineData("/missing")]
    public async Task Du_FilesOfGrains_AreGroupedByType(string path, params string[] expected)
    {
        string[] files =
        [
            "/grain/s/D/cart%2F1/state", "/grain/s/D/cart%2F2%2Fx/state", "/grain/s/D/a%601%2F1/state", "/grain/s/D/odd/state",
            "/reminder/s/00000001-cart%2F1/tick", "/reminder/s/changed", "/reminder/s/ffffffff-cart%2F2/tick",
        ];
        Array.ForEach(files, file => Store.Set(file, ""));

        CommandResult result = await RunAsync("du", path, "--json");

        JsonArray groups = JsonNode.Parse(result.Output)!["groups"]!.AsArray();
        Assert.Equal(expected, groups.Select(group => $"{group!["path"]} {group["files"]} {group["grainType"]}"));
        Assert.Equal(expected.Length > 0 ? 0 : 3, result.ExitCode);
    }
}
