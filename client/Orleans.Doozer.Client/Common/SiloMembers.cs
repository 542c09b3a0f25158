using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Doozer;

/// <summary>
/// The public members of Orleans' server package that fence and stop a dead silo. A client must not depend on that package, so
/// they are bound by reflection. A silo that lacks one fails at its start, and not when it needs the member.
/// </summary>
internal sealed class SiloMembers(IServiceProvider services) : IConfigurationValidator
{
    public const string ResolverInterface = "Orleans.Runtime.GrainDirectory.IGrainDirectoryResolver, Orleans.Runtime";
    private const string MembershipInterface = "Orleans.Runtime.IClusterMembershipService, Orleans.Runtime";
    private const string SnapshotClass = "Orleans.Runtime.ClusterMembershipSnapshot, Orleans.Runtime";
    private const string HandlerInterface = "Orleans.Runtime.IFatalErrorHandler, Orleans.Runtime";

    public MethodInfo? CurrentSnapshot { get; init; } =
        Type.GetType(MembershipInterface)?.GetProperty(nameof(CurrentSnapshot))?.GetMethod;

    public MethodInfo? Version { get; init; } = Type.GetType(SnapshotClass)?.GetProperty(nameof(Version))?.GetMethod;

    public MethodInfo? GetSiloStatus { get; init; } =
        Type.GetType(SnapshotClass)?.GetMethod(nameof(GetSiloStatus), [typeof(SiloAddress)]);

    public MethodInfo? Refresh { get; init; } =
        Type.GetType(MembershipInterface)?.GetMethod(nameof(Refresh), [typeof(MembershipVersion), typeof(CancellationToken)]);

    public MethodInfo? OnFatalException { get; init; } =
        Type.GetType(HandlerInterface)?.GetMethod(nameof(OnFatalException), [typeof(object), typeof(string), typeof(Exception)]);

    public MethodInfo? TryResolveGrainDirectory { get; init; } =
        Type.GetType(ResolverInterface)?.GetMethod(nameof(TryResolveGrainDirectory));

    public static void AddTo(IServiceCollection services) =>
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, SiloMembers>(provider => new(provider)));

    public void ValidateConfiguration()
    {
        if (services.GetService<ILocalSiloDetails>() is null)
        {
            return;
        }

        Require(Version, typeof(MembershipVersion), "ClusterMembershipSnapshot.Version");
        Require(CurrentSnapshot, Version!.DeclaringType!, "IClusterMembershipService.CurrentSnapshot");
        Require(GetSiloStatus, typeof(SiloStatus), "ClusterMembershipSnapshot.GetSiloStatus");
        Require(Refresh, typeof(ValueTask), "IClusterMembershipService.Refresh");
        Require(OnFatalException, typeof(void), "IFatalErrorHandler.OnFatalException");
        Require(TryResolveGrainDirectory, typeof(bool), "IGrainDirectoryResolver.TryResolveGrainDirectory");
    }

    /// <summary>Returns the version of Orleans' view of the membership.</summary>
    public long ReadMembershipVersion() => ((MembershipVersion)Version!.Invoke(Call(CurrentSnapshot!), null)!).Value;

    /// <summary>Returns a silo's status in Orleans' view of the membership.</summary>
    public SiloStatus ReadStatus(SiloAddress silo) => (SiloStatus)GetSiloStatus!.Invoke(Call(CurrentSnapshot!), [silo])!;

    /// <summary>Makes Orleans read the membership table.</summary>
    public Task RereadMembershipAsync() =>
        ((ValueTask)Call(Refresh!, default(MembershipVersion), CancellationToken.None)!).AsTask();

    /// <summary>Stops the silo as Orleans stops one that was declared dead.</summary>
    public void Terminate(string sender, string reason) => Call(OnFatalException!, sender, reason, null);

    private static void Require(MethodInfo? member, Type result, string name)
    {
        if (member?.ReturnType != result)
        {
            throw OrleansVersionCheck.Lacks(name);
        }
    }

    // These services depend on the membership table, so they are resolved on use.
    private object? Call(MethodInfo member, params object?[] arguments) => member.Invoke(
        services.GetRequiredService(member.DeclaringType!), BindingFlags.DoNotWrapExceptions, null, arguments, null);
}
