global using System.Net;
global using Microsoft.AspNetCore.Hosting;
global using Microsoft.AspNetCore.Mvc.Testing;
global using Microsoft.Extensions.DependencyInjection;
global using Microsoft.Extensions.Logging;
global using Orleans.Doozer;
global using Orleans.Doozer.TestingHost;
global using Xunit.Abstractions;
