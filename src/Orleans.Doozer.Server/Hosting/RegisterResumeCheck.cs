using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Server;

/// <summary>Asks the membership register's peers. With another membership provider, there is no register and no check.</summary>
internal sealed class RegisterResumeCheck(RegisterNode? register) : IResumeCheck
{
    public Task<bool> MayResumeAsync() => register?.CheckAfterPauseAsync() ?? Task.FromResult(true);
}
