using System.Runtime.Serialization;
using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The documented pauses and waits of a reader, and the causes that it records.</summary>
public sealed class RetryRuleTests
{
    [Fact]
    public void Backoff_ByDefault_DoublesFromHalfASecondToTen() =>
        Assert.Equal(
            [0.5, 1, 2, 4, 8, 10, 10], Enumerable.Range(0, 7).Select(each => RetryPolicy.DefaultBackoff(each).TotalSeconds));

    [Theory]
    [InlineData(new[] { 1000, 1050, 1100, 1119 }, true)]
    [InlineData(new[] { 1000, 1050, 1100, 1120 }, false)]
    [InlineData(new[] { 1000, 1050, 1100, 1120, 2000 }, true)]
    public void Key_IsMissingAtTheseTimes_IsAwaitedForAllAttemptsOfEachAbsence(int[] seconds, bool isAwaited)
    {
        var wait = new KeyWait(Policy);

        Assert.Equal(isAwaited, seconds.Select(second => wait.Continues(At(second))).ToList()[^1]);
    }

    [Theory]
    [InlineData("Response did not arrive on time in 30s for message: Request [S1 a/b]->[S2 class/key] Deliver", true)]
    [InlineData("Response did not arrive on time in 30s for message: Request [S1 class/key]->[S2 class/key2] Other", false)]
    [InlineData("class/key] has timed out", false)]
    public void Timeout_OnlyThatOfTheSubscribersOwnCall_IsRecordedAsAHang(string message, bool isHang)
    {
        var failure = Answer.Of(new TimeoutException(message)).ToFailure(Create().Subscription, failedAttempts: 2);

        Assert.Equal(isHang ? FailureCause.TimedOut : FailureCause.Error, failure.Cause);
        Assert.Equal(("class/key", 2, isHang), (failure.Subscriber, failure.Attempts, failure.StackTrace is null));
    }

    [Fact]
    public void Failure_OfAnAbsentClassOrOfDeserialization_HasNoKeyOrTypeInItsText()
    {
        Answer absent = new(AnswerKind.Absent);

        var failure = absent.ToFailure(Subscription.Obstructed(GrainType.Create("class"), absent), failedAttempts: 0);

        Assert.Equal(("class", null), (failure.Subscriber, failure.StackTrace));
        Assert.Equal("unknown type", Answer.Of(new SerializationException("unknown type")).Reason);
        Assert.Contains(nameof(InvalidOperationException), Error.Reason);
    }
}
