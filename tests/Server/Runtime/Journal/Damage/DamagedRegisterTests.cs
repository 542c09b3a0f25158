using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Damage to the membership register's own directory.</summary>
public sealed class DamagedRegisterTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    private string Database => _scratch.Below("register.db");

    public void Dispose() => _scratch.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Open_DamagedDatabase_KeepsItsNodeAndVotesOrRefuses()
    {
        var expected = await FillAsync();
        var intact = File.ReadAllBytes(Database);
        var random = new Random(1);
        var flips = Enumerable.Range(0, intact.Length).Where(offset => intact[offset] != 0)
            .Select(offset => DiskImage.FlipBit(intact, offset, random.Next(8)));

        foreach (var damaged in flips.Concat(Enumerable.Range(0, 100).Select(_ => DiskImage.Damage(intact, random) ?? [])))
        {
            File.WriteAllBytes(Database, damaged);
            try
            {
                Assert.Equal(expected, Load());
            }
            catch (Exception refusal) when (refusal is InvalidDataException or RegisterConfigurationException)
            {
                Assert.Equal(damaged, File.ReadAllBytes(Database));
            }
        }
    }

    [Fact]
    public async Task Open_DirectoryOfAReleasedVersion_KeepsItsNodeAndThenNoticesADeletion()
    {
        var expected = await FillAsync();
        File.Delete(Database + "-node");

        Assert.Equal(expected, Load());

        File.Delete(Database);
        Assert.Contains("shows that it had data", Assert.Throws<InvalidDataException>(Load).Message, StringComparison.Ordinal);
    }

    [UnixFact("deletion of open files")]
    public async Task Save_DatabaseWasDeleted_Fails()
    {
        using var storage = SqliteRegisterStorage.Open(_scratch.Path);
        File.Delete(Database);

        await Assert.ThrowsAsync<IOException>(() => SaveAsync(storage));
    }

    private static Task SaveAsync(SqliteRegisterStorage storage) =>
        storage.SaveAsync(RegisterVotes.Bootstrap(new(storage.Node, "127.0.0.1:1"), "cluster", "shop"), default);

    private async Task<string> FillAsync()
    {
        using var storage = SqliteRegisterStorage.Open(_scratch.Path);
        await SaveAsync(storage);
        return $"{storage.Node} cluster";
    }

    private string Load()
    {
        using var storage = SqliteRegisterStorage.Open(_scratch.Path);
        return $"{storage.Node} {storage.Load()?.ClusterId}";
    }
}
