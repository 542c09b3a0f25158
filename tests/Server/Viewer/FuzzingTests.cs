using Orleans.Doozer.Fuzzing;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Runs tests/Fuzzing briefly, without coverage guidance, and checks that it detects an injected bug.</summary>
public sealed class FuzzingTests
{
    private const int Frames = 300;

    [Fact]
    public void Gateway_MutatedFrames_NoFailure() => Assert.Null(Send(new GatewayTarget(), (int)TestSeed.Value));

    [Fact]
    public void Register_MutatedFrames_NoFailure() => Assert.Null(Send(new RegisterTarget(), (int)TestSeed.Value));

    [Fact]
    public void Gateway_TokenThatReadsTooMuch_IsDetected() => Assert.Contains("an unauthorized caller received", Send(new GatewayTarget(readable: "/**")), StringComparison.Ordinal);

    private static string? Send(ITarget target, int seed = 1)
    {
        var search = new Search(target, seed);
        return search.SendSeeds() ?? search.SendChanged(search.Frames + Frames);
    }
}
