using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>
/// Tests which node bootstraps a cluster. Each case gives the replies from the addresses a, b and c: a node without a cluster
/// (-), one that is about to bootstrap (!), a member of cluster X, a member of its successor (Y), or no reply (.).
/// </summary>
public sealed class BootstrapRuleTests
{
    private static readonly string[] All = ["a", "b", "c"];

    [Theory]
    [InlineData("a", "---", "Bootstrap a b c")]
    [InlineData("b", "---", "AwaitCandidate a")]
    [InlineData("c", "!--", "AwaitCandidate a")]
    [InlineData("a", "--.", "AwaitAnswers c")]
    [InlineData("a", "-..", "AwaitAnswers b c")]
    [InlineData("b", ".-.", "AwaitAnswers a c")]
    [InlineData("a", "-X.", "Join b")]
    [InlineData("a", "-XX", "Join b c")]
    [InlineData("c", "X.-", "Join a")]
    [InlineData("a", "--!", "AwaitCandidate c")]
    [InlineData("stranger", "---", "AwaitCluster a b c")]
    [InlineData("stranger", "..X", "Join c")]
    [InlineData("a", "-XY", "Join c")]
    public void Decide_ForEachSituation_BootstrapsOnlyIfNoNodeHasACluster(string self, string heard, string expected)
    {
        var answers = All.Zip(heard).Where(node => node.Second != '.').ToDictionary(node => node.First, node => Answer(node.First, node.Second));

        var (step, about) = IdentityRules.Bootstrap(All, RegisterFacts.Bootstrap(NodeId.Parse(self), answers));

        Assert.Equal(expected, $"{step} {string.Join(' ', about)}");
    }

    private static WelcomeReply Answer(string node, char state)
    {
        var id = NodeId.Parse(node);
        return new(state == 'X' ? "X" : state == 'Y' ? "X~7" : "", "test", id, 0, state == '!' ? [new(id, node)] : [], 1);
    }
}
