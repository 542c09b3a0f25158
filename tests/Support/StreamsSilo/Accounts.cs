using Orleans.Doozer;

namespace StreamsSilo;

internal interface IAccountGrain : IGrainWithStringKey
{
    /// <summary>Replaces the state, and returns false if another account has its address.</summary>
    Task<bool> TrySaveAsync(Account account);

    Task<Account> GetAsync();

    /// <summary>Clears the state, and purges the grain.</summary>
    Task EraseAsync();
}

/// <summary>A recorded file omits the members that are 0, false or null, which must not become these parameters' defaults.</summary>
[GenerateSerializer]
internal sealed record Account(
    [property: Id(0)] string Email,
    [property: Id(1)] Usage Usage,
    [property: Id(2)] int Credit = 100,
    [property: Id(3)] bool IsActive = true,
    [property: Id(4)] string? Plan = "free");

/// <summary>Has the same kinds of members as <see cref="Account"/>, as properties with setters.</summary>
[GenerateSerializer]
internal sealed class Usage
{
    [Id(0)]
    public long Visits { get; set; }

    [Id(1)]
    public bool HasOrdered { get; set; }

    [Id(2)]
    public string? Referrer { get; set; }
}

internal sealed record AccountRow(string Name, Account Account);

internal sealed class AccountGrain : Grain<Account>, IAccountGrain
{
    public async Task<bool> TrySaveAsync(Account account)
    {
        try
        {
            State = account;
            await WriteStateAsync();
            return true;
        }
        catch (DuplicateKeyException)
        {
            return false;
        }
    }

    public Task<Account> GetAsync() => Task.FromResult(State);

    public async Task EraseAsync()
    {
        await ClearStateAsync();
        await this.PurgeGrainAsync();
    }
}
