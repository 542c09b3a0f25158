using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>Records each write in the audit log that <see cref="AccessGuard"/> or its route denies.</summary>
internal sealed class DenialAudit(RequestDelegate next, AuditTrail audit)
{
    /// <summary>Returns the name under which the audit log knows the sender of a request.</summary>
    public static string IdentityOf(HttpContext context) => context.Features.Get<Caller>()?.Token?.Token is { } token
        ? $"{context.Connection.RemoteIpAddress} with the access token '{token}'"
        : $"{context.Connection.RemoteIpAddress} in the web UI";

    public async Task InvokeAsync(HttpContext context)
    {
        try
        {
            await next(context);
        }
        catch (ViewerException denial)
            when (denial.Status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden && IsWrite(context))
        {
            var path = context.Request.Query["path"].ToString();
            audit.Refused(IdentityOf(context), DoozerPath.IsValid(path) ? $"a write to {path}" : "a write");
            throw;
        }
    }

    private static bool IsWrite(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<AccessRequirement>()?.Level == AccessLevel.Write;
}
