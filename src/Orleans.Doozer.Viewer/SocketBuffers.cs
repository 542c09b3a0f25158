using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Viewer;

/// <summary>Fits a listener's buffers to the heap. By default, each connection can buffer more than 1 MiB.</summary>
internal static class SocketBuffers
{
    public static IWebHostBuilder UseBoundedBuffers(this IWebHostBuilder web) => web.ConfigureServices(services =>
    {
        services.Configure<SocketTransportOptions>(sockets =>
        {
            sockets.MaxReadBufferSize = TransferBudget.Process.ReadBufferBytes;
            sockets.MaxWriteBufferSize = TransferBudget.Process.WriteBufferBytes;
        });
        if (!MemoryBudget.CoversPooledBuffers)
        {
            services.AddSingleton<IMemoryPoolFactory<byte>, SharedPoolFactory>();
        }
    });

    /// <summary>Replaces Kestrel's pool, which keeps its peak size for minutes: 28 MiB after 1,000 concurrent readers.</summary>
    private sealed class SharedPoolFactory : IMemoryPoolFactory<byte>
    {
        public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => MemoryPool<byte>.Shared;
    }
}
