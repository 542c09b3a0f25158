using System.Buffers;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Networking.Shared;

namespace Orleans.Doozer.Runtime;

/// <summary>
/// Replaces the buffer pools of Orleans' sockets in a small heap. They keep their peak size forever, in pinned arrays of 128 KiB.
/// Those lie between large values, so the garbage collector could not give the space of such values to smaller ones.
/// </summary>
/// <remarks>
/// Orleans has no public option for the pools. An application can run with a version of Orleans whose private members differ, and
/// then keeps the original pools.
/// </remarks>
internal sealed partial class UnpinnedBuffers : MemoryPool<byte>
{
    private const string SharedPoolType = "Orleans.Networking.Shared.SharedMemoryPool, Orleans.Core";

    /// <summary>Gets the block size of Orleans' own pools.</summary>
    public override int MaxBufferSize => 4096;

    /// <summary>Replaces the pools of the listeners and of the outbound connections.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var buffers = new UnpinnedBuffers();
        try
        {
            // Each accessor fails at its first call, so all are tried before anything is registered.
            SetListenerPool(new(), () => buffers);
            var shared = CreateSharedPool();
            PoolOf(shared) = buffers;
            services.AddSingleton(shared.GetType(), shared);
            services.Configure<SocketConnectionOptions>(options => SetListenerPool(options, () => buffers));
        }
        catch (Exception exception) when (exception is MissingMemberException or TypeLoadException)
        {
            services.AddOptions<SocketConnectionOptions>()
                .Configure<ILogger<UnpinnedBuffers>>((_, logger) => LogPoolsKept(logger, exception.Message));
        }
    }

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, MaxBufferSize));

    protected override void Dispose(bool disposing)
    {
        // The arrays belong to the process's shared pool.
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The socket buffers of this version of Orleans stay pinned ({Cause}), so "
        + "large values can exhaust a small heap. Give the silo a heap of 1 GiB, or upgrade Doozer.")]
    private static partial void LogPoolsKept(ILogger logger, string cause);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_MemoryPoolFactory")]
    private static extern void SetListenerPool(SocketConnectionOptions options, Func<MemoryPool<byte>> create);

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    [return: UnsafeAccessorType(SharedPoolType)]
    private static extern object CreateSharedPool();

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<Pool>k__BackingField")]
    private static extern ref MemoryPool<byte> PoolOf([UnsafeAccessorType(SharedPoolType)] object shared);
}
