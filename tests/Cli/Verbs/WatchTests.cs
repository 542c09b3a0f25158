using System.Globalization;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Gateway.Tests.Support;

namespace Doozer.Cli.Tests;

/// <summary>Tests <c>doozer watch</c> against a real gateway, starting far behind the current revision.</summary>
public sealed class WatchTests
{
    private const int Files = 300;

    [Theory]
    [InlineData("/**", 1)]
    [InlineData("/third/*", 3)]
    public async Task Watch_FarBehind_PrintsEachChangeOnce(string glob, int every)
    {
        using var stop = new CancellationTokenSource();
        await using GatewayHost host = await GatewayHost.StartAsync();
        string uri = $"doozer:?ca={host.Address}";
        long first = host.Store.Current.Revision.Value + 1;
        var expected = new List<string>();
        for (int number = 0; number < Files; number++)
        {
            string path = number % 3 == 0 ? $"/third/{number}" : $"/other/{number}";
            long revision = host.Store.Set(path, "v");
            if (number % every == 0)
            {
                expected.Add(string.Create(CultureInfo.InvariantCulture, $"{path} {revision} set 1\nv\n"));
            }
        }

        Assert.Equal(0, (await CommandRun.WithInputAsync("set /third/a 1\nset /third/b 2\n", "-a", uri, "txn")).ExitCode);
        long last = host.Store.Current.Get("/third/b").Revision.Value;
        expected.Add(string.Create(CultureInfo.InvariantCulture, $"/third/a {last - 1} set 1\n1\n/third/b {last} set 1\n2\n"));
        host.Store.OnWatch = request => request.From.Value > last ? stop.CancelAsync() : Task.CompletedTask;

        CommandResult result = await new CommandRun().RunAsync(["-a", uri, "-r", first.ToString(CultureInfo.InvariantCulture), "watch", glob], [], stop.Token);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal(string.Concat(expected), result.Output);
    }
}
