namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests transactions. The class is in the first tier, as a sample of end-to-end behavior on both transports.</summary>
[Collection(ExclusiveCluster.Name)]
public abstract class TransactionTests(SharedCluster shared)
{
    private readonly string _directory = SharedCluster.NewDirectory();

    private IDoozer Client => shared.Client;

    [Fact]
    public async Task Commit_WhenItsConditionsHold_MakesAllChangesAndReadsThem()
    {
        var config = await Client.CreateAsync(_directory + "/config", Bytes.Of("old"));

        var result = await Client.If(_directory + "/config").IsAt(config).If(_directory + "/new").IsMissing()
            .Set(_directory + "/config", Bytes.Of("new")).Set(_directory + "/new", Bytes.Of("1"))
            .Else().Set(_directory + "/never", default)
            .Read(_directory + "/config").Read(_directory).Read(_directory + "/none").CommitAsync();

        Assert.True(result.Succeeded);
        Assert.Equal(config.Value + 2, result.Revision.Value);
        Assert.Equal("new"u8.ToArray(), result.Found[0].Value.ToArray());
        Assert.Equal((true, 2), (result.Found[1].Stat.IsDirectory, result.Found[1].Stat.Length));
        Assert.False(result.Found[2].Stat.Exists);
    }

    [Fact]
    public async Task Commit_WhenAConditionFails_ReturnsTheCurrentState()
    {
        await Client.CreateAsync(_directory + "/leader", Bytes.Of("other"));

        var result = await Client.If(_directory + "/leader").IsMissing().Set(_directory + "/leader", Bytes.Of("me"))
            .Read(_directory + "/leader").CommitAsync();

        Assert.False(result.Succeeded);
        Assert.Equal("other"u8.ToArray(), Assert.Single(result.Found).Value.ToArray());
    }

    [Fact]
    public async Task Commit_OfAChangeThatIsImpossible_ThrowsAndChangesNothing()
    {
        await Client.CreateAsync(_directory + "/file", default);

        var refused = await Assert.ThrowsAsync<DoozerException>(
            () => Client.Transaction().Set(_directory + "/first", default)
                .Set(_directory + "/file/below", default).CommitAsync());

        Assert.Equal(DoozerErrorCode.NotDirectory, refused.Code);
        Assert.Null(await Client.GetAsync(_directory + "/first"));
    }

    [Fact]
    public async Task Commit_OfTwoChangesToOneFile_MakesThemInOrder()
    {
        var file = _directory + "/a";

        var result = await Client.Transaction().Set(file, Bytes.Of("1")).Delete(file)
            .Set(file, Bytes.Of("2")).Read(file).CommitAsync();

        Assert.Equal("2"u8.ToArray(), Assert.Single(result.Found).Value.ToArray());
        Assert.Equal("1", (await Client.WaitAsync(file, new(result.Revision.Value - 2))).Text());
    }

    [Fact]
    public async Task Commit_WithTooManyParts_IsRefused()
    {
        var transaction = Client.Transaction();
        for (var i = 0; i <= DoozerTransaction.MaxParts; i++)
        {
            transaction.Set($"{_directory}/{i}", default);
        }

        var refused = await Assert.ThrowsAsync<DoozerException>(() => transaction.CommitAsync());

        Assert.Equal(DoozerErrorCode.LimitExceeded, refused.Code);
        Assert.Contains("129", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Set_WithTheRevisionOfADeletedFile_DoesNotReviveIt()
    {
        var revision = await Client.CreateAsync(_directory + "/lock", default);
        await Client.DeleteAsync(_directory + "/lock", revision);

        await Assert.ThrowsAsync<DoozerRevisionMismatchException>(() => Client.SetAsync(_directory + "/lock", default, revision));
    }
}

public sealed class TransactionTestsOverOrleans(ExclusiveOverOrleans shared) : TransactionTests(shared);

public sealed class TransactionTestsOverTcp(ExclusiveOverTcp shared) : TransactionTests(shared);
