using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Viewer;

/// <summary>Fits a listener's buffers to the heap. By default, each connection can buffer more than 1 MiB.</summary>
internal static class SocketBuffers
{
    public static IWebHostBuilder UseBoundedBuffers(this IWebHostBuilder web) =>
        web.ConfigureServices(services => services.Configure<SocketTransportOptions>(sockets =>
        {
            sockets.MaxReadBufferSize = TransferBudget.Process.ReadBufferBytes;
            sockets.MaxWriteBufferSize = TransferBudget.Process.WriteBufferBytes;
        }));
}
