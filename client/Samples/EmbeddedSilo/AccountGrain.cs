using Orleans.Doozer;

namespace Orders;

[GenerateSerializer, Alias("account")]
public sealed record Account([property: Id(0)] string Email);

public interface IAccountGrain : IGrainWithStringKey
{
    Task<bool> SignUpAsync(string email);
}

public sealed class AccountGrain : Grain<Account>, IAccountGrain
{
    public async Task<bool> SignUpAsync(string email)
    {
        try
        {
            State = new(email);
            await WriteStateAsync();
            return true;
        }
        catch (DuplicateKeyException)
        {
            // Nothing was written, and the next call sees the stored state.
            return false;
        }
    }
}
