using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Orleans.Hosting;

/// <summary>Declares changes of the classes that Doozer's grain storages store as JSON.</summary>
public static class DoozerStateClassExtensions
{
    /// <summary>
    /// Lets a member use the <c>[Id]</c> that an earlier build stored under another name. The values under that name are not read,
    /// and each state loses its value at its next write. Without this call, the states of the class are neither read nor written.
    /// </summary>
    /// <remarks>The storage records the name at the first read or write of the class, so a later build can omit the call.</remarks>
    /// <typeparam name="TClass">The class that has the member: a state's class, or one that a state contains.</typeparam>
    /// <param name="builder">The silo.</param>
    /// <param name="member">The member's new name.</param>
    public static ISiloBuilder AcceptStateMemberName<TClass>(this ISiloBuilder builder, string member)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(member);
        builder.Services.AddSingleton(new AcceptedMember(typeof(TClass), member));
        return builder;
    }
}
