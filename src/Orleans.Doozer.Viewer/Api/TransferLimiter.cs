using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Runtime.Transfers;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Endpoint metadata: the memory to reserve before a route that reads files runs.</summary>
internal sealed record ResponseMemory(long Bytes)
{
    /// <summary>Gets the default, which covers a page of a listing.</summary>
    public static ResponseMemory Page { get; } = new(512 << 10);

    /// <summary>Gets the value for a route that calls <see cref="TransferLimiter.ReserveAsync"/> itself.</summary>
    public static ResponseMemory ReservedByRoute { get; } = new(0);
}

/// <summary>
/// Middleware that limits a request's body, and makes large requests and responses wait for the <see cref="TransferBudget"/>.
/// </summary>
internal sealed class TransferLimiter(RequestDelegate next)
{
    public const int MaxBodyBytes = 2 << 20;

    // A body is held as it was received, as JSON text, and as the decoded value.
    private const int BodyCopies = 3;

    private static TransferBudget Budget => TransferBudget.Process;

    /// <summary>Waits for the memory of a response, holds it until the request ends, and sends the body in slices.</summary>
    public static async Task ReserveAsync(HttpContext context, TransferSize size)
    {
        if (size.TotalBytes <= TransferBudget.SmallBytes)
        {
            return;
        }

        var client = CreateClient(context, Budget.Responses);
        var reservation = client.TryReserve(size);
        if (reservation is null)
        {
            using var turn = await client.ReserveAsync(size.TotalBytes, context.RequestAborted);
            reservation = client.Add(size);
        }

        context.Response.RegisterForDispose(reservation);
        context.Response.Body = new SlicedBody(context.Response.Body, client, Budget);
    }

    public async Task InvokeAsync(HttpContext context)
    {
        var metadata = context.GetEndpoint()?.Metadata;
        if (context.Request.IsRead())
        {
            if (ReferenceEquals(metadata?.GetMetadata<AccessRequirement>(), AccessRequirement.ReadFiles))
            {
                await ReserveAsync(context, new((metadata!.GetMetadata<ResponseMemory>() ?? ResponseMemory.Page).Bytes));
            }
        }
        else if (context.Request.ContentLength is null or > TransferBudget.SmallBytes)
        {
            await ReceiveAsync(context);
        }

        await next(context);
    }

    private static TransferClient CreateClient(HttpContext context, TransferShare share)
    {
        // The context may serve another request by the time that the share disconnects a client.
        var socket = context.Features.Get<IConnectionLifetimeFeature>();
        var caller = context.Features.Get<Caller>();

        // Anybody can send a body to the sign-in route. No access token can have this name.
        var isAnonymous = !context.Request.IsRead() && caller?.Level != AccessLevel.Write;
        return new(share, _ => socket?.Abort()) { Token = isAnonymous ? "(anonymous)" : caller?.Token?.Token };
    }

    /// <summary>Buffers the body. The length of a chunked one is unknown, so the start is read without a reservation.</summary>
    private static async Task ReceiveAsync(HttpContext context)
    {
        RequireWithinLimit(context.Request.ContentLength ?? 0);
        var reader = context.Request.BodyReader;
        var client = CreateClient(context, Budget.Requests);
        var body = new ReceivedBody();
        context.Response.RegisterForDispose(body);
        var isReserved = false;
        for (var isComplete = false; !isComplete;)
        {
            var result = await reader.ReadAsync(context.RequestAborted);
            try
            {
                RequireWithinLimit(body.Length + result.Buffer.Length);
                foreach (var segment in result.Buffer)
                {
                    body.Write(segment.Span);
                }
            }
            finally
            {
                // Kestrel cannot discard the rest of a refused body while a read is unfinished.
                reader.AdvanceTo(result.Buffer.End);
            }

            isComplete = result.IsCompleted;
            client.ReportProgress();
            if (!isReserved && body.Length > TransferBudget.SmallBytes)
            {
                var length = isComplete ? body.Length : context.Request.ContentLength ?? MaxBodyBytes;
                context.Response.RegisterForDispose(await client.ReserveAsync(BodyCopies * length, context.RequestAborted));
                isReserved = true;
            }
        }

        body.Position = 0;
        context.Request.Body = body;
        client.BeginWrite();
        context.Response.OnStarting(() =>
        {
            client.EndWrite();
            return Task.CompletedTask;
        });
    }

    private static void RequireWithinLimit(long bytes)
    {
        if (bytes > MaxBodyBytes)
        {
            throw new ViewerException(
                StatusCodes.Status413PayloadTooLarge,
                "limit",
                $"nothing was changed: the request's body exceeds {MaxBodyBytes >> 20} MiB; send fewer or smaller values");
        }
    }

    /// <summary>Frees its buffer when it is disposed, because an idle connection keeps its last request's features.</summary>
    private sealed class ReceivedBody : MemoryStream
    {
        protected override void Dispose(bool disposing)
        {
            // A route that reads JSON disposes the body too.
            if (CanWrite)
            {
                SetLength(0);
                Capacity = 0;
            }

            base.Dispose(disposing);
        }
    }
}
