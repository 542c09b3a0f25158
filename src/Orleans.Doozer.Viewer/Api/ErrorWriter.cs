using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Middleware that reports errors as JSON with a one-sentence message, never with a stack trace.</summary>
internal sealed partial class ErrorWriter(RequestDelegate next, ILogger<ErrorWriter> logger)
{
    public async Task InvokeAsync(HttpContext context)
    {
        try
        {
            await next(context);
            if (!context.Response.HasStarted && DescribeEmptyResponse(context.Response.StatusCode) is { } problem)
            {
                context.Response.ContentLength = null;
                context.Response.Headers.ContentDisposition = default;
                await WriteAsync(context, problem);
            }
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, so no response is needed.
        }
        catch (Exception exception) when (!context.Response.HasStarted)
        {
            await WriteAsync(context, Describe(exception));
        }
    }

    public static async Task WriteAsync(
        HttpContext context, ViewerException problem, FileInfoReply? current = null, bool? directory = null)
    {
        var response = context.Response;
        response.StatusCode = problem.Status;
        if (problem.Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        if (context.Request.Headers.Expect.Count > 0)
        {
            // The client may withhold its body, and Kestrel would then discard the next request in its place.
            response.Headers.Connection = "close";
        }

        var error = new ErrorInfo(problem.Code, problem.Message, problem.Oldest, problem.Revision);
        await response.WriteAsJsonAsync(
            new(error, current, directory), ViewerJson.Shapes.ErrorReply, cancellationToken: context.RequestAborted);
    }

    /// <summary>Describes the errors that ASP.NET Core reports with a status code alone.</summary>
    private static ViewerException? DescribeEmptyResponse(int status) => status switch
    {
        StatusCodes.Status400BadRequest =>
            new(status, "badRequest", "a query parameter has a value of the wrong type; see the HTTP API reference"),
        StatusCodes.Status412PreconditionFailed =>
            new(status, "conflict", "the ETag does not match If-Match; read the file again"),
        StatusCodes.Status416RangeNotSatisfiable => new(status, "badRequest", "the range starts beyond the end of the value"),
        _ => null,
    };

    private ViewerException Describe(Exception exception)
    {
        switch (exception)
        {
            case ViewerException refusal:
                return refusal;
            case DoozerException refusal:
                return ViewerException.From(refusal.Code, refusal.Message);
            case BadHttpRequestException bad:
                return new(bad.StatusCode, "badRequest", bad.Message);
            case OperationCanceledException:
                return ViewerException.Unavailable("the request to the store timed out");
            default:
                LogFailed(exception);
                return new(
                    StatusCodes.Status500InternalServerError, "failed", "internal error in the web UI; see the node's log");
        }
    }

    [LoggerMessage(1, LogLevel.Error, "Unexpected error in an HTTP request; please report it.")]
    private partial void LogFailed(Exception exception);
}
