using System.Buffers;
using System.Runtime.CompilerServices;
using Orleans.Networking.Shared;

namespace Doozer.Silo;

/// <summary>
/// Replaces the buffer pools of Orleans' sockets in a small heap. They keep their peak size forever, in pinned arrays of 128 KiB.
/// This process keeps arrays of that size off the large object heap, so each one prevents a heap region from being freed.
/// </summary>
/// <remarks>
/// Orleans has no public option for the pools. Only <c>doozerd</c> may use its private members, because an application can run
/// with another version of Orleans.
/// </remarks>
internal sealed class UnpinnedBuffers : MemoryPool<byte>
{
    private const string SharedPoolType = "Orleans.Networking.Shared.SharedMemoryPool, Orleans.Core";

    /// <summary>Gets the block size of Orleans' own pools.</summary>
    public override int MaxBufferSize => 4096;

    /// <summary>Replaces the pools of the listeners and of the outbound connections. It must follow <c>UseOrleans</c>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var buffers = new UnpinnedBuffers();
        services.Configure<SocketConnectionOptions>(options => SetListenerPool(options, () => buffers));
        var shared = CreateSharedPool();
        PoolOf(shared) = buffers;
        services.AddSingleton(shared.GetType(), shared);
    }

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, MaxBufferSize));

    protected override void Dispose(bool disposing)
    {
        // The arrays belong to the process's shared pool.
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_MemoryPoolFactory")]
    private static extern void SetListenerPool(SocketConnectionOptions options, Func<MemoryPool<byte>> create);

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    [return: UnsafeAccessorType(SharedPoolType)]
    private static extern object CreateSharedPool();

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<Pool>k__BackingField")]
    private static extern ref MemoryPool<byte> PoolOf([UnsafeAccessorType(SharedPoolType)] object shared);
}
